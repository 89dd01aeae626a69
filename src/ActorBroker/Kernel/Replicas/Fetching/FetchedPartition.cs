using ActorBroker.Core.Replicas;
using ActorBroker.Journal.Epochs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Replicas.Fetching;

/// <summary>
/// The leader's response for one partition, from the fetcher to the replica that follows. The replica answers with
/// <see cref="FetchProcessed"/>; until then it may read the records.
/// </summary>
internal sealed class FetchedPartition(FollowedPartition position, FetchOutcome outcome, IActorRef fetcher)
{
    public FollowedPartition Position { get; } = position;

    public FetchOutcome Outcome { get; } = outcome;

    public IActorRef Fetcher { get; } = fetcher;

    /// <summary>The follower's log end offset when it sent the request.</summary>
    public Offset FetchOffset { get; init; }

    /// <summary>The records, as zero or more whole batches.</summary>
    public ReadOnlyMemory<byte> Records { get; init; }

    /// <summary>The leader's high watermark.</summary>
    public Offset HighWatermark { get; init; } = Offset.None;

    /// <summary>The leader's log start offset.</summary>
    public Offset LogStart { get; init; } = Offset.None;

    /// <summary>The leader's bounds for the removal of tombstones and markers.</summary>
    public CompactionBounds Compaction { get; init; }

    /// <summary>Where an epoch ends in the leader's log. It is set for <see cref="FetchOutcome.Truncate"/>.</summary>
    public EpochEnd Diverging { get; init; } = EpochEnd.Unknown;

    internal FetchedFrame? Frame { get; init; }

    /// <summary>Answers the fetcher that no replica will process the response.</summary>
    public void Refuse() => Fetcher.Tell(
        new FetchProcessed(this, Succeeded: false, FetchOffset, Position.LastFetchedEpoch), ActorRefs.NoSender);
}

/// <param name="Succeeded">False if the log could not be changed, or the replica no longer follows in this leader epoch.</param>
/// <param name="LogEnd">The next fetch offset, which is normally the follower's log end.</param>
/// <param name="LastEpoch">The epoch of the follower's last record.</param>
internal sealed record FetchProcessed(FetchedPartition Fetched, bool Succeeded, Offset LogEnd, Epoch LastEpoch);
