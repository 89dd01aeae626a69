using System.Text.Json.Serialization;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <param name="In">Appended records per second, or null if the log end of a partition is unknown.</param>
/// <param name="Out">Records per second that groups have consumed and committed.</param>
internal sealed record TopicActivity(string Topic, int Partitions, double? In, double Out, long SizeBytes);

/// <param name="Consumed">The consumed records per second.</param>
/// <param name="Trend">The growth per second of the lag's upper bound, which is negative if it shrinks, and null if it is unknown.</param>
internal sealed record GroupActivity(string Group, string State, [property: JsonIgnore] Lag Behind, double Consumed, double? Trend)
{
    /// <summary>The number of records that the group has not consumed, or null if only a range is known.</summary>
    public long? Lag => Behind.Records;

    public long LagAtLeast => Behind.AtLeast;

    public long? LagAtMost => Behind.AtMost;

    /// <summary>The time until the group has no lag at these rates. It is null if the lag is zero or not known exactly, or would last 99
    /// days or more.</summary>
    public TimeSpan? CaughtUpIn => Lag > 0 && Trend < 0 && -Lag / Trend is { } seconds && seconds < TimeSpan.FromDays(99).TotalSeconds
        ? TimeSpan.FromSeconds(seconds)
        : null;
}

/// <summary>What happened between two samples: the busiest topics and the groups with the largest lags first.</summary>
internal sealed record Activity(List<TopicActivity> Topics, List<GroupActivity> Groups)
{
    public static Activity Between(TopSample earlier, TopSample later)
    {
        var seconds = Math.Max(0.001, (later.Time - earlier.Time).TotalSeconds);
        var earlierGroups = earlier.Groups.ToDictionary(group => group.Consumer.Name);
        var consumed = new Dictionary<string, long>(StringComparer.Ordinal);
        var groups = new List<GroupActivity>();
        foreach (var group in later.Groups)
        {
            var before = earlierGroups.GetValueOrDefault(group.Consumer.Name);
            var positions = before?.Partitions.ToDictionary(each => each.Partition, each => each.Position) ?? [];
            var read = 0L;
            foreach (var now in group.Partitions)
            {
                var records = Math.Max(0, now.Position - positions.GetValueOrDefault(now.Partition) ?? 0); // Offsets can be reset.
                read += records;
                consumed[now.Partition.Topic] = consumed.GetValueOrDefault(now.Partition.Topic) + records;
            }
            var trend = (group.Total.AtMost - before?.Total.AtMost) / seconds;
            groups.Add(new(group.Consumer.Name, group.Consumer.State, group.Total, read / seconds, trend));
        }
        var topics = later.Logs.Topics.Values.Where(topic => !topic.IsInternal).Select(topic => new TopicActivity(
            topic.Name!, topic.Partitions.Length, AppendedTo(topic) / seconds, consumed.GetValueOrDefault(topic.Name!) / seconds,
            later.Sizes.GetValueOrDefault(topic.Name!)));
        return new(
            [
                .. topics.OrderByDescending(t => (t.In ?? 0) + t.Out).ThenByDescending(t => t.SizeBytes)
                    .ThenBy(t => t.Topic, StringComparer.Ordinal),
            ],
            [
                .. groups.OrderByDescending(g => g.LagAtMost ?? long.MaxValue).ThenByDescending(g => g.Consumed)
                    .ThenBy(g => g.Group, StringComparer.Ordinal),
            ]);

        long? AppendedTo(MetadataResponse.Topic topic) => topic.Partitions.Aggregate((long?)0, (sum, partition) =>
        {
            var growth = later.Logs.Of(new(topic.Name!, partition.Index))?.End - earlier.Logs.Of(new(topic.Name!, partition.Index))?.End;
            return sum + (growth < 0 ? 0 : growth);
        });
    }
}
