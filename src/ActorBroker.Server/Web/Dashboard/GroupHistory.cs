using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The progress of a group in the last minutes.</summary>
internal sealed class GroupHistory(ListGroupsResponse.Group listed)
{
    /// <summary>The time over which the pace of a group is averaged.</summary>
    private const double PaceSeconds = 30;

    public ListGroupsResponse.Group Listed { get; set; } = listed;

    /// <summary>The queue, exchange or sink that this entry stands for, or null for a real group.</summary>
    public OwnerState? Owner { get; set; }

    public string State => Owner?.State ?? Listed.GroupState;

    public Dictionary<TopicPartition, Progress> Offsets { get; } = [];

    /// <summary>The lag in all topics together.</summary>
    public LagHistory Lag { get; } = new();

    /// <summary>The lag in each topic, if the group reads more than one.</summary>
    public Dictionary<string, LagHistory> Lags { get; } = [];

    /// <param name="topic">The topic, or null for all topics.</param>
    public LagHistory LagIn(string? topic) => topic is not null && Lags.TryGetValue(topic, out var lag) ? lag : Lag;

    public void Commit(long nowMs, Dictionary<TopicPartition, long> committed)
    {
        foreach (var gone in Offsets.Keys.Where(p => !committed.ContainsKey(p)).ToList()) Offsets.Remove(gone);
        foreach (var (partition, offset) in committed)
        {
            if (!Offsets.TryGetValue(partition, out var before)) Offsets[partition] = new(offset, nowMs, nowMs, 0);
            else if (nowMs > before.ReadMs)
            {
                var seconds = (nowMs - before.ReadMs) / 1000d;
                var pace = before.PerSecond
                    + (((offset - before.Offset) / seconds - before.PerSecond) * Math.Min(1, seconds / PaceSeconds));
                Offsets[partition] = new(offset, nowMs, offset == before.Offset ? before.MovedMs : nowMs, pace);
            }
        }
    }
}

/// <summary>How far a group was behind in the last minutes.</summary>
internal sealed class LagHistory
{
    /// <summary>The lag in records, summed over the partitions.</summary>
    public Series Records { get; } = new();

    /// <summary>The lag in seconds of the partition that is furthest behind.</summary>
    public Series Seconds { get; } = new();
}

/// <summary>The committed offset of a group in one partition.</summary>
/// <param name="MovedMs">The time at which the offset last changed, or was first seen.</param>
/// <param name="PerSecond">The records by which the offset advances in each second.</param>
internal readonly record struct Progress(long Offset, long ReadMs, long MovedMs, double PerSecond);
