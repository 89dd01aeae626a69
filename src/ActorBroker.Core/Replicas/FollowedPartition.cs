using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>The fetch position of one partition that this broker copies from its leader.</summary>
internal sealed class FollowedPartition(TopicId topic, int index, Epoch leaderEpoch, Offset fetchOffset, Epoch lastFetchedEpoch)
{
    public TopicId Topic { get; } = topic;

    public int Index { get; } = index;

    /// <summary>The leader epoch that the follower knows.</summary>
    public Epoch LeaderEpoch { get; } = leaderEpoch;

    /// <summary>Log end offset of the follower.</summary>
    public Offset FetchOffset { get; internal set; } = fetchOffset;

    /// <summary>Epoch of the follower's last record, with which the leader compares the logs (KIP-595).</summary>
    public Epoch LastFetchedEpoch { get; internal set; } = lastFetchedEpoch;

    /// <summary>Log start offset of the follower.</summary>
    public Offset LogStart { get; set; } = Offset.Zero;

    /// <summary>The follower has compacted its log up to this offset.</summary>
    public Offset CleanedUpTo { get; set; }

    /// <summary>Not fetched while the broker is above its quota (<see cref="RateQuota"/>).</summary>
    public bool IsThrottled { get; set; }

    internal FetchPhase Phase { get; set; }

    internal TimeSpan RetryAt { get; set; }

    internal int Failures { get; set; }

    internal LinkedListNode<FollowedPartition>? Node { get; set; }
}

internal enum FetchPhase : byte
{
    /// <summary>Can be part of the next request.</summary>
    Ready,

    /// <summary>Part of the request in flight.</summary>
    InFlight,

    /// <summary>The replica is processing the response.</summary>
    Processing,
}

/// <summary>What a follower must do with the leader's response for one partition.</summary>
internal enum FetchOutcome : byte
{
    /// <summary>Ignore the response: the follower has a newer fetch position.</summary>
    Outdated,

    /// <summary>Append the records, if any, and take over high watermark and log start.</summary>
    Append,

    /// <summary>Truncate the log: it diverges from the leader's before the fetch offset.</summary>
    Truncate,

    /// <summary>The fetch offset is outside of the leader's log.</summary>
    OutOfRange,

    /// <summary>Fetch again later. If the leader has changed, new metadata will arrive.</summary>
    Retry,
}
