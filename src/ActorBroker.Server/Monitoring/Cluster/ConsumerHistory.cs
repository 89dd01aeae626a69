using ActorBroker.Protocol;

namespace ActorBroker.Server.Monitoring;

/// <summary>The progress of a consumer in the last minutes.</summary>
/// <param name="key">The unique name in lists and links: a group's id, or a name with its kind, such as <c>sink:archive</c>.</param>
internal sealed class ConsumerHistory(string key)
{
    /// <summary>The time over which the pace of a consumer is averaged.</summary>
    private const double PaceSeconds = 30;

    /// <summary>The history in each topic, if the consumer reads more than one.</summary>
    private readonly Dictionary<string, LagHistory> _byTopic = [];
    private readonly LagHistory _total = new();

    /// <summary>For each partition without a position, its log end when it was first seen, and when that end first moved.</summary>
    private Dictionary<TopicPartition, (long End, long? GrewMs)> _uncommitted = [];

    public string Key => key;

    public ConsumerLag Latest { get; private set; } = null!; // ClusterHistory calls Add before it keeps an instance.

    public ConsumerState Consumer => Latest.Consumer;

    public Dictionary<TopicPartition, Progress> Progress { get; private set; } = [];

    /// <summary>Since when records have been arriving in a partition in which the consumer has stored no position, or null if none have.
    /// Wherever such a consumer started, it has not finished those records.</summary>
    public long? UncommittedSinceMs => _uncommitted.Values.Min(each => each.GrewMs);

    /// <param name="topic">The topic, or null for all topics.</param>
    public LagHistory In(string? topic) => topic is not null && _byTopic.TryGetValue(topic, out var lag) ? lag : _total;

    public void Add(long nowMs, ConsumerLag lag)
    {
        Latest = lag;
        _total.Add(nowMs, lag.Total);
        var topics = lag.Partitions.Select(each => each.Partition.Topic).ToHashSet();
        if (topics.Count < 2) topics.Clear();
        foreach (var gone in _byTopic.Keys.Except(topics).ToList()) _byTopic.Remove(gone);
        foreach (var topic in topics)
        {
            if (!_byTopic.TryGetValue(topic, out var history)) _byTopic[topic] = history = new();
            history.Add(nowMs, lag.In(topic));
        }
        if (lag.Consumer.Positions is null) return;

        Progress = lag.Partitions.Where(each => each.Position is not null)
            .ToDictionary(each => each.Partition, each => Advance(nowMs, each.Partition, each.Position!.Value));
        _uncommitted = lag.Partitions.Where(each => each.Position is null && (each.LogEnd is not null || IsWatched(each.Partition)))
            .ToDictionary(each => each.Partition, each => Watch(nowMs, each));
    }

    private bool IsWatched(TopicPartition partition) => _uncommitted.ContainsKey(partition);

    private (long End, long? GrewMs) Watch(long nowMs, PartitionLag partition) =>
        !_uncommitted.TryGetValue(partition.Partition, out var first) ? (partition.LogEnd!.Value, null)
        : first.GrewMs is null && partition.LogEnd > first.End ? (first.End, nowMs)
        : first;

    private Progress Advance(long nowMs, TopicPartition partition, long offset)
    {
        if (!Progress.TryGetValue(partition, out var before)) return new(offset, nowMs, nowMs, PerSecond: null);
        if (nowMs <= before.ReadMs) return before;
        var seconds = (nowMs - before.ReadMs) / 1000d;
        var latest = Math.Max(0, offset - before.Offset) / seconds; // An offset that was reset is not consumption.
        var pace = before.PerSecond is { } earlier ? earlier + ((latest - earlier) * Math.Min(1, seconds / PaceSeconds)) : latest;
        return new(offset, nowMs, offset == before.Offset ? before.MovedMs : nowMs, pace);
    }
}

/// <summary>How far a consumer was behind in the last minutes. An unknown lag ends the history, so that no trend spans it.</summary>
internal sealed class LagHistory
{
    /// <summary>The upper bound of the lag in records, so that a consumer never seems to catch up while some partitions grow.</summary>
    public Series Records { get; } = new();

    /// <summary>The lag in seconds of the partition that is furthest behind.</summary>
    public Series Seconds { get; } = new();

    public void Add(long nowMs, Client.Admin.Lag lag)
    {
        if (lag.AtMost is { } records) Records.Add(nowMs, records);
        else Records.Clear();
        if (lag.IsAgeExact || lag.AtLeastSeconds > 0) Seconds.Add(nowMs, lag.AtLeastSeconds);
    }
}

/// <summary>The position of a consumer in one partition.</summary>
/// <param name="MovedMs">The time at which the offset last changed, or was first seen.</param>
/// <param name="PerSecond">The records by which the offset advances in each second, or null after the first reading.</param>
internal readonly record struct Progress(long Offset, long ReadMs, long MovedMs, double? PerSecond);
