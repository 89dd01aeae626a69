using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>One read of a <see cref="WatchedPartition"/>. The replica keeps it until the next read, and reports changes to it.</summary>
internal sealed class PartitionFetch(WatchedPartition partition, FetchMarks marks, LocalReplica? replica) : ReadRequest
{
    public LocalReplica? Replica { get; } = replica;

    /// <summary>The error if there is no <see cref="Replica"/>.</summary>
    public ErrorCode WhyMissing { get; init; }

    /// <summary>True if no more records can follow: there is an error or a diverging epoch, or the records end at a limit.</summary>
    public bool IsFinal => Error != ErrorCode.None || Diverging is not null || EndsEarly;

    public override TimeSpan Silence => marks.Silence;

    public FetchResponse.PartitionHead ToHead() => new()
    {
        Index = partition.Key.Index,
        ErrorCode = Error,
        HighWatermark = HighWatermark,
        LastStableOffset = LastStable,
        LogStartOffset = LogStart,
        AbortedTransactions = !OnlyCommitted ? null
            : Aborted.Count == 0 ? []
            : [.. Aborted.Select(static each => new FetchResponse.AbortedTransaction(each.ProducerId, each.FirstOffset))],
        PreferredReadReplica = Preferred,
        DivergingEpoch = Diverging is { } end ? new(end.Epoch, end.EndOffset) : null,
        Compaction = Compaction,
    };

    public override void Progress(long bytes)
    {
        partition.Mark();
        // The end of a transaction adds few bytes to the log, but all its records to what can be read.
        marks.AddBytes(OnlyCommitted && LastStable < HighWatermark ? long.MaxValue : bytes);
    }

    protected override void Answered() => marks.Answered();
}
