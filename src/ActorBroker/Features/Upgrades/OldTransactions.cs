using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using Akka.Actor;
using static ActorBroker.Exchanges.ForwarderMessages;

namespace ActorBroker.Upgrades;

/// <summary>Ends the transactions in which the earlier release stored an <see cref="OldPosition"/>. One that a killed broker has left open
/// would block the readers of the bound topics until its timeout. Thread-safe.</summary>
/// <param name="callsAt">Returns the <see cref="Exchanges.CoordinatorCalls"/> of a broker, or null if its node is not known.</param>
internal sealed class OldTransactions(Func<BrokerId, ICanTell?> callsAt)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public async Task<ErrorCode> EndAsync(MetadataImage image, OldPosition position)
    {
        if (position.Key.Kind == OwnerKind.Queue || image.Topic(TopicImage.TransactionState) is not { } states) return ErrorCode.None;
        var prefix = position.Key.Kind == OwnerKind.Sink ? $"__{position.Group}" : position.Group;
        var partitions = image.Topic(position.Key.Topic)!.Partitions;
        var errors = await Task.WhenAll(partitions.Select(each => FenceAsync(states, $"{prefix}-{each.Index}"))).ConfigureAwait(false);
        return errors.FirstOrDefault(error => error is not ErrorCode.None);
    }

    private async Task<ErrorCode> FenceAsync(TopicImage states, string transactionalId)
    {
        var coordinator = states.Partitions[JavaStringHash.PartitionOf(transactionalId, states.Partitions.Length)].Leader;
        if (coordinator.IsNone || callsAt(coordinator) is not { } calls) return ErrorCode.CoordinatorNotAvailable;
        try
        {
            var error = (await calls.Ask<Response>(new InitProducer(transactionalId), Timeout).ConfigureAwait(false)).Error;
            return error is ErrorCode.NotCoordinator ? ErrorCode.CoordinatorNotAvailable : error;
        }
        catch (AskTimeoutException)
        {
            return ErrorCode.RequestTimedOut;
        }
    }
}
