using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using Akka.Actor;

namespace ActorBroker.Exchanges;

/// <summary>Sends the <see cref="ForwarderMessages"/> of one transactional id to the broker that coordinates it.</summary>
internal sealed class CoordinatorRoute(ExchangesEnvironment environment, string transactionalId)
{
    /// <summary>If the coordinators' topic is missing, this broker gets the requests and creates the topic.</summary>
    public BrokerId Coordinator => environment.Replicas.Metadata.Current.Topic(TopicImage.TransactionState)?.Partitions is { } all
        ? all[JavaStringHash.PartitionOf(transactionalId, all.Length)].Leader
        : environment.Self;

    /// <returns>The broker that gets the request, or none if the coordinator is not reachable.</returns>
    public BrokerId Send(IForwarderMessage request, IActorRef? sender)
    {
        var broker = Coordinator;
        if (broker.IsNone || environment.CallsAt(broker) is not { } calls) return BrokerId.None;
        calls.Tell(request, sender);
        return broker;
    }
}
