using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>The fetch position of one partition that this broker copies from its leader.</summary>
internal sealed class FollowedPartition(TopicId topic, int index, Epoch leaderEpoch, Offset fetchOffset, Epoch lastFetchedEpoch)
{
    public TopicId Topic { get; } = topic;

    public int Index { get; } = index;

    /// <summary>The leader epoch that the follower knows.</summary>
    public Epoch LeaderEpoch { get; } = leaderEpoch;

    /// <summary>The log end offset of the follower.</summary>
    public Offset FetchOffset { get; internal set; } = fetchOffset;

    /// <summary>The epoch of the follower's last record, with which the leader compares the logs (KIP-595).</summary>
    public Epoch LastFetchedEpoch { get; internal set; } = lastFetchedEpoch;

    /// <summary>The log start offset that the follower has stored durably.</summary>
    public Offset LogStart { get; set; } = Offset.Zero;

    /// <summary>The follower has compacted its log up to this offset.</summary>
    public Offset CleanedUpTo { get; set; }

    /// <summary>True if the broker does not fetch this partition while it is above its quota (<see cref="RateQuota"/>).</summary>
    public bool IsThrottled { get; set; }

    internal FetchPhase Phase { get; set; }

    internal bool IsTouched { get; set; }

    internal TimeSpan RetryAt { get; set; }

    internal int Failures { get; set; }

    internal LinkedListNode<FollowedPartition>? Node { get; set; }
}

internal enum FetchPhase : byte
{
    /// <summary>The partition can be part of the next request.</summary>
    Ready,

    /// <summary>The partition is part of each request, until a response has something for it.</summary>
    Requested,

    /// <summary>The replica is processing the response.</summary>
    Processing,
}

/// <summary>What a follower must do with the leader's response for one partition.</summary>
internal enum FetchOutcome : byte
{
    /// <summary>The follower ignores the response, because it has a newer fetch position.</summary>
    Outdated,

    /// <summary>The follower appends the records, if any, and adopts the high watermark and the log start.</summary>
    Append,

    /// <summary>The follower truncates its log, which diverges from the leader's log before the fetch offset.</summary>
    Truncate,

    /// <summary>The fetch offset is outside of the leader's log.</summary>
    OutOfRange,

    /// <summary>The follower fetches again later. If the leader has changed, new metadata will arrive.</summary>
    Retry,
}
