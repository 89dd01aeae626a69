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

    /// <summary>Log end offset of the follower when it sent the request.</summary>
    public Offset FetchOffset { get; init; }

    /// <summary>Whole batches, or empty.</summary>
    public ReadOnlyMemory<byte> Records { get; init; }

    /// <summary>Of the leader.</summary>
    public Offset HighWatermark { get; init; } = Offset.None;

    /// <summary>Of the leader.</summary>
    public Offset LogStart { get; init; } = Offset.None;

    /// <summary>The leader's bounds for the removal of tombstones and markers.</summary>
    public CompactionBounds Compaction { get; init; }

    /// <summary>For <see cref="FetchOutcome.Truncate"/>: where an epoch ends in the leader's log.</summary>
    public EpochEnd Diverging { get; init; } = EpochEnd.Unknown;

    internal FetchedFrame? Frame { get; init; }

    /// <summary>No replica will process the response.</summary>
    public void Refuse() => Fetcher.Tell(
        new FetchProcessed(this, Succeeded: false, Position.LogStart, FetchOffset, Position.LastFetchedEpoch), ActorRefs.NoSender);
}

/// <param name="Succeeded"><c>false</c>: the log could not be changed, or the replica no longer follows in this leader
/// epoch.</param>
/// <param name="LogStart">Log start offset of the follower.</param>
/// <param name="LogEnd">Log end offset of the follower.</param>
/// <param name="LastEpoch">Epoch of the follower's last record.</param>
internal sealed record FetchProcessed(
    FetchedPartition Fetched, bool Succeeded, Offset LogStart, Offset LogEnd, Epoch LastEpoch);
