using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Replicas;
using Akka.Actor;
using static ActorBroker.Exchanges.PositionMessages;

namespace ActorBroker.Exchanges;

/// <summary>Sends the <see cref="PositionMessages"/> of one partition of an exchange or a sink to the broker that must answer
/// them.</summary>
/// <param name="callsAt">Returns the <see cref="CoordinatorCalls"/> of a broker, or null if its node is not known.</param>
internal sealed class PositionRoute(
    BrokerId self, LocalReplicas replicas, Func<BrokerId, ICanTell?> callsAt, string group, string transactionalId)
{
    /// <summary>True if the same request may succeed in a moment.</summary>
    public static bool IsTemporary(ErrorCode error) => error is ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable
        or ErrorCode.NotCoordinator or ErrorCode.ConcurrentTransactions or ErrorCode.UnstableOffsetCommit;

    /// <returns>The broker that gets the request, or none if the coordinator is not reachable.</returns>
    public BrokerId Send(IRequest request, IActorRef? sender)
    {
        var broker = CoordinatorOf(request);
        if (broker.IsNone || callsAt(broker) is not { } calls) return BrokerId.None;
        calls.Tell(request, sender);
        return broker;
    }

    /// <summary>If the coordinators' topic is missing, this broker gets the request and creates the topic.</summary>
    public BrokerId CoordinatorOf(IRequest request)
    {
        var (topic, key) = request is InitProducer or EndTransaction
            ? (TopicImage.TransactionState, transactionalId)
            : (TopicImage.ConsumerOffsets, group);
        return replicas.Metadata.Current.Topic(topic)?.Partitions is { } all
            ? all[JavaStringHash.PartitionOf(key, all.Length)].Leader
            : self;
    }
}
