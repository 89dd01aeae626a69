using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Makes the rows of groups, queues, exchanges and sinks from the cluster's history.</summary>
internal sealed class ConsumerRows(ClusterHistory history, ClusterProblems problems, long nowMs)
{
    private static readonly TimeSpan TrendWindow = TimeSpan.FromMinutes(1);

    /// <summary>A shorter history spans too few commits for a trend.</summary>
    private static readonly TimeSpan MinTrendHistory = TimeSpan.FromSeconds(15);

    /// <summary>Temporary queues come and go with their clients, so they count only while messages wait in them.</summary>
    public IEnumerable<ConsumerHistory> Listed =>
        history.Consumers.Values.Where(each => each.Consumer.Queue is not { IsDurable: false } || each.Latest.Total.AtLeast > 0);

    public static PageRows.Bounds BoundsOf(Lag lag) => new(lag.AtLeast, lag.AtMost, lag.AtLeastSeconds, lag.IsAgeExact);

    /// <summary>Sorts by the age of the oldest waiting record. A lag that is unknown comes before one that is known to be zero.</summary>
    public static IEnumerable<ConsumerHistory> Worst(IEnumerable<ConsumerHistory> consumers, string? topic = null) =>
        consumers.OrderByDescending(each => Math.Round(each.Latest.In(topic).AtLeastSeconds))
            .ThenByDescending(each => each.Latest.In(topic).AtMost ?? long.MaxValue).ThenBy(each => each.Key, StringComparer.Ordinal);

    public PageRows.List<PageRows.Group> List(RowQuery query)
    {
        var matches = Listed.Where(each => query.Matches(each.Key) && (query.Kind ?? each.Consumer.Noun) == each.Consumer.Noun).ToList();
        var sorted = query.SortBy switch
        {
            "name" => query.Sort(matches, each => each.Consumer.Name),
            "state" => query.Sort(matches, each => StateOf(each.Consumer)),
            "records" => query.Sort(matches, each => each.Latest.Total.AtMost ?? long.MaxValue),
            "lag" => query.Sort(matches, each => each.Latest.Total.AtLeastSeconds),
            "trend" => query.Sort(matches, each => ChangeOf(each.In(null))),
            _ => Worst(matches),
        };
        return query.Page(sorted, each => RowOf(each));
    }

    /// <param name="topic">The topic whose lag the row shows, or null for all topics.</param>
    public PageRows.Group RowOf(ConsumerHistory each, string? topic = null)
    {
        var consumer = each.Consumer;
        var lag = each.Latest.In(topic);
        string[] topics = [.. consumer.Topics.Order(StringComparer.Ordinal).Take(3)];
        return new(
            each.Key, StateOf(consumer), consumer.Noun, consumer.Name, ClusterProblems.PageOf(each), consumer.Members, topics, lag.Records,
            BoundsOf(lag), ChangeOf(each.In(topic)), each.In(topic).Seconds.Values, Array.ConvertAll(topics, DisplayNameOf),
            IsProblem: consumer.Failure is not null || problems.OfLag(each) is not null);
    }

    /// <param name="described">The members of a group, or null for a consumer that the broker runs itself.</param>
    public PageRows.GroupDetails Details(
        ConsumerHistory each, GroupDescription? described, DescribeGroupHistoryResponse.Rebalance[] rebalances, RowQuery query)
    {
        var owners = described is null ? [] : GroupLag.OwnersOf(described);
        var paces = each.Latest.Partitions.ConvertAll(state => new PartitionPace(
            state, owners.GetValueOrDefault(state.Partition),
            TimeSpan.FromMilliseconds(each.Progress.TryGetValue(state.Partition, out var progress) ? nowMs - progress.MovedMs : 0),
            history.Partition(state.Partition)?.Ends.PerSecond(TrendWindow) ?? 0));
        var lags = paces.ToDictionary(pace => pace.Id, pace => pace.State.Lag);
        var sorted = query.SortBy switch
        {
            "lag" => query.Sort(paces, pace => pace.State.Lag.AtLeastSeconds),
            "records" => query.Sort(paces, pace => pace.State.Lag.AtMost ?? long.MaxValue),
            _ => paces,
        };
        var advice = described is null ? LagAdvisor.ForOwner(each.Consumer) : LagAdvisor.ForGroup(each.Consumer, paces);
        return new(
            RowOf(each), [.. each.Consumer.Topics.Order(StringComparer.Ordinal)], described?.Coordinator.ToString() ?? "",
            described?.Group.ProtocolData ?? "", problems.OfLag(each)?.Text,
            [.. advice.Select(one => new PageRows.Advice(
                one.Text, one.Command, one.Partition?.Topic, one.Partition?.Partition, one.Record))],
            [.. (described?.Group.Members ?? []).Take(RowQuery.MaxRows).Select(MemberOf)],
            query.Page(sorted, pace => new PageRows.Reading(
                pace.Id.Topic, pace.Id.Partition, pace.State.Position, pace.State.LogEnd, BoundsOf(pace.State.Lag),
                each.Progress.GetValueOrDefault(pace.Id).PerSecond, pace.Member?.ClientId, DisplayNameOf(pace.Id.Topic))),
            [.. Enumerable.Reverse(rebalances).Select(r => new PageRows.Rebalance(r.TimestampMs, r.Generation, r.Members, r.Reasons))]);

        PageRows.Member MemberOf(DescribeGroupsResponse.Member member)
        {
            var assigned = described!.Assignments[member.MemberId];
            return new(
                member.MemberId, member.ClientId, member.ClientHost.TrimStart('/'), member.GroupInstanceId, assigned.Count,
                BoundsOf(Lag.Sum(assigned.Select(partition => lags.GetValueOrDefault(partition, Lag.Unknown)))));
        }
    }

    public PageRows.List<PageRows.Queue> Queues(RowQuery query)
    {
        var matches = history.Consumers.Values
            .Where(each => each.Consumer.Queue is { } queue && query.Matches(each.Key, queue.ResourceName))
            .ToList();
        var sorted = query.SortBy switch
        {
            "name" => query.Sort(matches, each => each.Consumer.Name),
            "ready" => query.Sort(matches, each => StatisticsOf(each)?.Ready),
            "unacknowledged" => query.Sort(matches, each => StatisticsOf(each)?.Unacknowledged),
            "consumers" => query.Sort(matches, each => StatisticsOf(each)?.Consumers),
            "published" => query.Sort(matches, each => StatisticsOf(each)?.Published.Rate),
            "oldest" => query.Sort(matches, each => StatisticsOf(each)?.HeadAge),
            _ => Worst(matches),
        };
        return query.Page(sorted, each => QueueOf(each.Consumer.Queue!, each.Key, problems.OfLag(each)?.Text));

        static QueueStatistics? StatisticsOf(ConsumerHistory each) => each.Consumer.Queue!.Statistics;
    }

    /// <param name="name">The queue's name in ACLs.</param>
    /// <returns>Null if the queue does not exist.</returns>
    public PageRows.Queue? Queue(string name) =>
        history.Consumers.Values.FirstOrDefault(each => each.Consumer.Queue?.ResourceName == name) is { } found
            ? QueueOf(found.Consumer.Queue!, found.Key, problems.OfLag(found)?.Text)
            : null;

    public static PageRows.Queue QueueOf(QueueInfo queue, string? key = null, string? problem = null)
    {
        var statistics = queue.Statistics;
        return new(
            queue.ResourceName, queue.VirtualHost, queue.Name, key, queue.IsDurable, queue.Broker, statistics?.Ready,
            statistics?.Unacknowledged, statistics?.Consumers, statistics?.Published.Rate, statistics?.Delivered.Rate,
            statistics?.Acknowledged.Rate, statistics?.HeadAge?.TotalSeconds, problem);
    }

    private static string StateOf(ConsumerState consumer) => consumer switch
    {
        { Failure: not null } => "Failing",
        { IsGroup: true } => consumer.State,
        { Queue.Statistics: null } => "Unavailable",
        { Members: 0 } => "No consumers",
        _ => "Running",
    };

    private static double? ChangeOf(LagHistory lag) =>
        lag.Records.Length < MinTrendHistory ? null : Math.Round(lag.Records.Trend(TrendWindow, least: 10), 1);

    private string DisplayNameOf(string topic) => history.Topics.GetValueOrDefault(topic)?.DisplayName ?? topic;
}
