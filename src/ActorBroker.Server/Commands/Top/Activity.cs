using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <param name="In">Appended records per second.</param>
/// <param name="Out">Records per second that groups have consumed and committed.</param>
internal sealed record TopicActivity(string Topic, int Partitions, double In, double Out, long SizeBytes);

/// <param name="Lag">The number of records that the group has not consumed.</param>
/// <param name="Consumed">The consumed records per second.</param>
/// <param name="Trend">The growth of the lag per second, which is negative if the lag shrinks.</param>
internal sealed record GroupActivity(string Group, string State, long Lag, double Consumed, double Trend)
{
    /// <summary>The time until the group has no lag at these rates. It is null if there is no lag, or the lag would last 99 days or
    /// more.</summary>
    public TimeSpan? CaughtUpIn =>
        Lag > 0 && Trend < 0 && -Lag / Trend < TimeSpan.FromDays(99).TotalSeconds ? TimeSpan.FromSeconds(-Lag / Trend) : null;
}

/// <summary>What happened between two samples: the busiest topics and the groups with the largest lags first.</summary>
internal sealed record Activity(List<TopicActivity> Topics, List<GroupActivity> Groups)
{
    public static Activity Between(TopSample earlier, TopSample later)
    {
        var seconds = Math.Max(0.001, (later.Time - earlier.Time).TotalSeconds);
        var consumed = new Dictionary<string, long>(StringComparer.Ordinal);
        var groups = new List<GroupActivity>();
        foreach (var (name, (state, committed)) in later.Groups)
        {
            var before = earlier.Groups.TryGetValue(name, out var known) ? known.Committed : [];
            var (lag, read, growth) = (0L, 0L, 0L);
            foreach (var (partition, offset) in committed)
            {
                if (!later.Ends.TryGetValue(partition, out var end)) continue; // The topic was deleted, or has no leader.
                lag += LagOf(offset, end);
                if (!before.TryGetValue(partition, out var old) || !earlier.Ends.TryGetValue(partition, out var oldEnd)) continue;
                var records = Math.Max(0, offset - old); // Offsets can be reset backwards.
                read += records;
                growth += LagOf(offset, end) - LagOf(old, oldEnd);
                consumed[partition.Topic] = consumed.GetValueOrDefault(partition.Topic) + records;
            }
            groups.Add(new(name, state, lag, read / seconds, growth / seconds));
        }
        var topics = later.Ends.GroupBy(e => e.Key.Topic, StringComparer.Ordinal).Select(topic => new TopicActivity(
            topic.Key, topic.Count(),
            topic.Sum(e => earlier.Ends.TryGetValue(e.Key, out var old) ? Math.Max(0, e.Value - old) : 0) / seconds,
            consumed.GetValueOrDefault(topic.Key) / seconds, later.Sizes.GetValueOrDefault(topic.Key)));
        return new(
            [.. topics.OrderByDescending(t => t.In + t.Out).ThenByDescending(t => t.SizeBytes)
                .ThenBy(t => t.Topic, StringComparer.Ordinal)],
            [.. groups.OrderByDescending(g => g.Lag).ThenByDescending(g => g.Consumed).ThenBy(g => g.Group, StringComparer.Ordinal)]);
    }

    private static long LagOf(Offset committed, Offset end) => Math.Max(0, end - committed);
}
