using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Reading.Handlers;

/// <summary>One partition of a <see cref="PendingFetch"/>.</summary>
internal sealed class PartitionFetch(PendingFetch fetch, int index, LocalReplica? replica) : ReadRequest
{
    public LocalReplica? Replica { get; } = replica;

    /// <summary>The error if there is no <see cref="Replica"/>.</summary>
    public ErrorCode WhyMissing { get; init; }

    /// <summary>True if no more records can follow: there is an error or a diverging epoch, or the records end at a limit.</summary>
    public bool IsFinal => Error != ErrorCode.None || Diverging is not null || EndsEarly;

    /// <summary>True if the consumer can't read further because a transaction is open.</summary>
    public bool IsHeldByTransaction => OnlyCommitted && LastStable < HighWatermark;

    /// <summary>The response of a fetch session omits partitions without changes.</summary>
    public bool IsOmitted { get; set; }

    /// <summary>The position of the records among the other bytes of the response.</summary>
    public int RecordsAt { get; set; }

    public FetchResponse.PartitionHead ToHead() => new()
    {
        Index = index,
        ErrorCode = Error,
        HighWatermark = HighWatermark,
        LastStableOffset = LastStable,
        LogStartOffset = LogStart,
        AbortedTransactions =
            OnlyCommitted
                ? [.. Aborted.Select(static each => new FetchResponse.AbortedTransaction(each.ProducerId, each.FirstOffset))]
                : null,
        PreferredReadReplica = Preferred,
        DivergingEpoch = Diverging is { } end ? new(end.Epoch, end.EndOffset) : null,
        Compaction = Compaction,
    };

    protected override void Answered() => fetch.PartAnswered();

    public override void Progress(long bytes) => fetch.Progress(bytes);
}
