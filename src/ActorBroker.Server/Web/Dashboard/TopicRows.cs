using ActorBroker.Client.Admin;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Makes the rows of topics and partitions from the cluster's history.</summary>
internal sealed class TopicRows(ClusterHistory history, ConsumerRows consumers)
{
    private static readonly string?[] ProblemsBySeverity = [null, "under-replicated", "rejects acks=all", "no leader"];

    public PageRows.List<PageRows.Topic> List(RowQuery query)
    {
        var matches = history.Topics.Values.Where(topic => query.Matches(topic.Name, topic.DisplayName) && query.Kind switch
        {
            "delayed" => topic.Waiting > 0,
            _ => query.ShowsInternal || !topic.IsInternal,
        }).ToList();
        var sorted = query.SortBy switch
        {
            "name" => query.Sort(matches, topic => topic.DisplayName),
            "rate" => query.Sort(matches, topic => topic.Rate),
            "size" => query.Sort(matches, topic => topic.SizeBytes),
            "partitions" => query.Sort(matches, topic => topic.Partitions.Count),
            "last" => query.Sort(matches, LastRecordOf),
            "groups" => query.Sort(matches, topic => topic.Readers.Count),
            "lag" => query.Sort(matches, topic => LagOf(topic)?.AtLeastSeconds),
            "waiting" => query.Sort(matches, topic => topic.Waiting),
            _ => matches.OrderByDescending(SeverityOf)
                .ThenByDescending(topic => LagOf(topic)?.AtLeastSeconds is >= 10 and var age ? age : 0)
                .ThenByDescending(topic => Math.Round(topic.Rate ?? 0)).ThenBy(topic => topic.Name, StringComparer.Ordinal),
        };
        return query.Page(sorted, RowOf);
    }

    public static PageRows.Topic RowOf(TopicHistory topic) => new(
        topic.Name, topic.Partitions.Count, topic.Partitions.Max(each => (int?)each.Metadata.ReplicaNodes.Length) ?? 0,
        ProblemsBySeverity[SeverityOf(topic)], topic.Rate, topic.Appended.Rates, topic.SizeBytes, LastRecordOf(topic), topic.Readers.Count,
        LagOf(topic) is { } lag ? ConsumerRows.BoundsOf(lag) : null, topic.Waiting, topic.DeadLetters,
        topic.Metadata.Kind == TopicKind.Plain ? null : topic.Metadata.Kind.Name(),
        topic.Metadata.Owner is "" ? null : topic.Metadata.Owner, topic.DisplayName,
        topic.Waiting > 0 ? ScheduledTopic.NameOf(topic.Metadata.TopicId) : null);

    public PageRows.TopicDetails Details(TopicHistory topic, RowQuery query)
    {
        var sorted = query.SortBy switch
        {
            "rate" => query.Sort(topic.Partitions, each => each.Ends.Rate),
            "size" => query.Sort(topic.Partitions, each => each.SizeBytes),
            _ => topic.Partitions.OrderByDescending(each => SeverityOf(each, topic.MinInSync)),
        };
        return new(
            RowOf(topic), topic.Partitions.Aggregate((long?)0, (sum, each) => sum + each.Log?.End - each.Log?.Start),
            query.Page(sorted, each => new PageRows.Partition(
                each.Metadata.Index, each.Metadata.LeaderId.IsNone ? null : each.Metadata.LeaderId.Value, Ids(each.Metadata.ReplicaNodes),
                Ids(each.Metadata.IsrNodes), each.Log?.Start, each.Log?.End, each.SizeBytes, each.Ends.Rate, each.LastRecordMs,
                ProblemsBySeverity[SeverityOf(each, topic.MinInSync)])),
            [.. ConsumerRows.Worst(topic.Readers, topic.Name).Take(RowQuery.MaxRows).Select(each => consumers.RowOf(each, topic.Name))]);
    }

    private static Lag? LagOf(TopicHistory topic) =>
        topic.Readers.Count == 0 ? null : Lag.Sum(topic.Readers.Select(reader => reader.Latest.In(topic.Name)));

    private static int SeverityOf(TopicHistory topic) => topic.Partitions.Max(each => (int?)SeverityOf(each, topic.MinInSync)) ?? 0;

    private static int SeverityOf(PartitionHistory partition, int minInSync) =>
        partition.Metadata.LeaderId.IsNone ? 3
        : partition.Metadata.IsrNodes.Length < ClusterHealth.MinInSync(partition.Metadata, minInSync) ? 2
        : partition.Metadata.IsrNodes.Length < partition.Metadata.ReplicaNodes.Length ? 1 : 0;

    private static long? LastRecordOf(TopicHistory topic) => topic.Partitions.Max(each => each.LastRecordMs);

    private static int[] Ids(BrokerId[] brokers) => Array.ConvertAll(brokers, broker => broker.Value);
}
