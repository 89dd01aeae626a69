using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Management;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Makes the rows of the pages from the cluster's history: sorted, filtered, and only those that are visible.</summary>
internal sealed class RowBuilder(ClusterHistory history, long nowMs)
{
    public const int MaxRows = 200;

    private const int WorstRows = 8;

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan TrendWindow = TimeSpan.FromMinutes(1);

    /// <param name="Sort">The column to sort by, or null for the worst rows first.</param>
    public sealed record Query(string? Sort, bool IsDescending, string? Filter, bool ShowsInternal, int Skip, int Take);

    public PageRows.Overview Overview() => new(
        history.Health!.ClusterId, history.Health.Controller, ClusterProblems.Of(history), history.Topics.Count, history.Health.Partitions,
        history.Groups.Count, Rate(history.Records), history.Records.Rates, Brokers(),
        Topics(new(null, false, null, false, 0, WorstRows)).Rows, Groups(new(null, false, null, true, 0, WorstRows)).Rows);

    public PageRows.List<PageRows.Topic> Topics(Query query)
    {
        var matches = history.Topics.Values
            .Where(t => (query.ShowsInternal || !t.Metadata.IsInternal)
                && (Matches(t.Metadata.Name!, query.Filter) || Matches(t.DisplayName, query.Filter))).ToList();
        var sorted = query.Sort switch
        {
            "name" => Sort(matches, t => t.DisplayName, query),
            "rate" => Sort(matches, t => Rate(t.Ends), query),
            "size" => Sort(matches, BytesOf, query),
            "partitions" => Sort(matches, t => t.Partitions.Count, query),
            "last" => Sort(matches, t => LastRecordOf(t) ?? 0, query),
            "groups" => Sort(matches, t => t.Readers.Count, query),
            "lag" => Sort(matches, t => LagSecondsOf(t) ?? -1, query),
            _ => matches.OrderByDescending(SeverityOf).ThenByDescending(t => LagSecondsOf(t) >= 10 ? LagSecondsOf(t) : 0)
                .ThenByDescending(t => Math.Round(Rate(t.Ends))).ThenBy(t => t.Metadata.Name, StringComparer.Ordinal),
        };
        return Page(sorted, query, Topic);
    }

    public static PageRows.Routes Routes(DescribeExchangesResponse routes, List<QueueInfo> queues, Query query)
    {
        var names = new RouteNames(routes);
        var bindings = routes.Exchanges.SelectMany(ExchangesCommands.BindingsOf, (e, binding) => new PageRows.Binding(
            e.Name, e.VirtualHost, e.Label, Exchange.TypeNames[(int)e.Type], e.HasTopic, e.Delays,
            binding.Target is null ? null : names.DisplayTarget(binding.Target), binding.Records));
        return new(
            Page(bindings.Where(b => Has(b.Name) || Has(b.Label) || Has(b.Target ?? "")).ToList(), query, row => row),
            Page(queues.Where(q => Has(q.ResourceName) || Has(q.Name)), query, q => new PageRows.Queue(
                q.ResourceName, q.VirtualHost, q.Name, q.IsDurable, q.Broker, q.Statistics?.Ready, q.Statistics?.Unacknowledged,
                q.Statistics?.Consumers, q.Statistics?.Published.Rate, q.Statistics?.Acknowledged.Rate,
                q.Statistics?.HeadAge?.TotalSeconds)));

        bool Has(string name) => Matches(name, query.Filter);
    }

    public PageRows.Topic Topic(TopicHistory topic) => new(
        topic.Metadata.Name!, topic.Metadata.IsInternal, topic.Partitions.Count, topic.Metadata.Partitions.Max(p => p.ReplicaNodes.Length),
        ProblemOf(topic), Rate(topic.Ends), topic.Ends.Rates, BytesOf(topic), LastRecordOf(topic), topic.Readers.Count, LagSecondsOf(topic),
        topic.Waiting, topic.DeadLetters, topic.Metadata.Kind == TopicKind.Plain ? null : topic.Metadata.Kind.Name(),
        topic.Metadata.Owner is "" ? null : topic.Metadata.Owner, topic.DisplayName);

    public PageRows.TopicDetails TopicDetails(TopicHistory topic, IEnumerable<DescribeConfigsResponse.Config> configs, Query query)
    {
        var sorted = query.Sort switch
        {
            "rate" => Sort(topic.Partitions, p => Rate(p.Ends), query),
            "size" => Sort(topic.Partitions, p => p.SizeBytes, query),
            _ => topic.Partitions.OrderByDescending(p => SeverityOf(p, topic.MinInSync)),
        };
        return new(
            Topic(topic), configs.ToDictionary(c => c.Name, c => c.Value),
            Page(sorted, query, p => new PageRows.Partition(
                p.Metadata.Index, p.Metadata.LeaderId.IsNone ? null : p.Metadata.LeaderId.Value, p.Metadata.LeaderEpoch.Value,
                Ids(p.Metadata.ReplicaNodes), Ids(p.Metadata.IsrNodes), p.Start, p.End, p.SizeBytes, Rate(p.Ends), p.LastRecordMs,
                ProblemOf(p, topic.MinInSync))),
            [.. Worst(topic.Readers, topic.Metadata.Name).Take(MaxRows).Select(g => Group(g, topic.Metadata.Name))]);
    }

    public PageRows.List<PageRows.Group> Groups(Query query)
    {
        var matches = history.Groups.Values.Where(g => Matches(g.Listed.GroupId, query.Filter)).ToList();
        var sorted = query.Sort switch
        {
            "name" => Sort(matches, g => g.Listed.GroupId, query),
            "state" => Sort(matches, g => g.State, query),
            "records" => Sort(matches, g => g.Lag.Records.Last, query),
            "lag" => Sort(matches, g => g.Lag.Seconds.Last, query),
            "trend" => Sort(matches, g => g.Lag.Records.PerSecond(TrendWindow), query),
            _ => Worst(matches),
        };
        return Page(sorted, query, g => Group(g));
    }

    /// <param name="topic">The topic whose lag the row shows, or null for all topics.</param>
    public PageRows.Group Group(GroupHistory group, string? topic = null)
    {
        var offsets = group.Offsets.Where(o => topic is null || o.Key.Topic == topic).ToList();
        var lag = group.LagIn(topic);
        string[] topics = [.. group.Offsets.Keys.Select(p => p.Topic).Distinct().Order(StringComparer.Ordinal).Take(3)];
        return new(
            group.Listed.GroupId, group.State, group.Listed.GroupType.Length > 0 ? group.Listed.GroupType : "classic", topics,
            offsets.Sum(o => history.LagOf(o.Key, o.Value.Offset) ?? 0),
            offsets.Count == 0 ? null : offsets.Max(o => history.SecondsOf(nowMs, o.Key, o.Value.Offset)),
            Math.Round(lag.Records.Trend(TrendWindow, least: 10), 1), lag.Seconds.Values, Array.ConvertAll(topics, DisplayNameOf));
    }

    public PageRows.GroupDetails GroupDetails(
        GroupHistory group, GroupDescription described, DescribeGroupHistoryResponse.Rebalance[] rebalances, Query query)
    {
        var owners = described.Group.Members.SelectMany(m => described.Assignments[m.MemberId], (m, p) => (p, m))
            .ToLookup(o => o.p, o => o.m);
        var paces = group.Offsets.Keys.Union(owners.Select(o => o.Key)).OrderBy(p => p.Topic, StringComparer.Ordinal)
            .ThenBy(p => p.Partition).Select(id =>
        {
            var partition = history.Partition(id);
            Offset? end = partition?.End is { } known ? new(known) : null;
            var isCommitted = group.Offsets.TryGetValue(id, out var progress);
            TimeSpan? time = isCommitted && history.SecondsOf(nowMs, id, progress.Offset) is { } seconds
                ? TimeSpan.FromSeconds(seconds)
                : null;
            return new PartitionPace(
                new(id, isCommitted ? new Offset(progress.Offset) : null, end, time, owners[id].FirstOrDefault()),
                isCommitted ? TimeSpan.FromMilliseconds(nowMs - progress.MovedMs) : TimeSpan.Zero,
                partition?.Ends.PerSecond(TrendWindow) ?? 0);
        }).ToList();
        var lags = paces.ToDictionary(p => p.Lag.Partition, p => p.Lag.Records ?? 0);
        var sorted = query.Sort switch
        {
            "lag" => Sort(paces, p => p.Lag.Time, query),
            "records" => Sort(paces, p => p.Lag.Records, query),
            _ => paces,
        };
        return new(
            Group(group), [.. paces.Select(p => p.Lag.Partition.Topic).Distinct()],
            group.Owner is null ? described.Coordinator.ToString() : "", described.Group.ProtocolData,
            [
                .. (group.Owner?.Advice ?? LagAdvisor.For(
                    group.Listed.GroupId, paces, described.Group.Members.Length, group.Listed.GroupType == ShareGroupOffsets.GroupType))
                    .Select(a => new PageRows.Advice(a.Text, a.Command, a.Partition?.Topic, a.Partition?.Partition, a.Record)),
            ],
            described.Group.Members.Length,
            [
                .. described.Group.Members.Take(MaxRows).Select(m => new PageRows.Member(
                    m.MemberId, m.ClientId, m.ClientHost.TrimStart('/'), m.GroupInstanceId, described.Assignments[m.MemberId].Count,
                    described.Assignments[m.MemberId].Sum(p => lags[p]))),
            ],
            Page(sorted, query, p => new PageRows.Reading(
                p.Lag.Partition.Topic, p.Lag.Partition.Partition, p.Lag.Current?.Value, p.Lag.LogEnd?.Value,
                p.Lag.Records, p.Lag.Time?.TotalSeconds,
                Math.Round(group.Offsets.GetValueOrDefault(p.Lag.Partition).PerSecond, 1), p.Lag.Member?.ClientId,
                DisplayNameOf(p.Lag.Partition.Topic))),
            [.. rebalances.Reverse().Select(r => new PageRows.Rebalance(r.TimestampMs, r.Generation, r.Members, r.Reasons))]);
    }

    private string DisplayNameOf(string topic) => history.Topics.GetValueOrDefault(topic)?.DisplayName ?? topic;

    private PageRows.Broker[] Brokers()
    {
        var partitions = history.Topics.Values.SelectMany(t => t.Partitions).Select(p => p.Metadata).ToList();
        return
        [
            .. history.Brokers.OrderBy(b => b.BrokerId.Value).Select(b => new PageRows.Broker(
                b.BrokerId.Value, $"{b.Host}:{b.Port}", b.Rack,
                b.IsFenced ? "fenced" : history.Health!.UnreachableBrokers.Contains(b.BrokerId.Value) ? "unreachable" : "running",
                history.Health!.Controller == b.BrokerId.Value, partitions.Count(p => p.LeaderId == b.BrokerId),
                partitions.Count(p => p.ReplicaNodes.Contains(b.BrokerId)),
                [.. history.Disks.Where(d => d.Key.Broker == b.BrokerId).Select(d => Disk(d.Key.Directory, d.Value))])),
        ];
    }

    private static PageRows.Disk Disk(string directory, DiskHistory disk) => new(
        directory, disk.Latest.ErrorCode == ErrorCode.None ? null : ErrorTexts.NameOf(disk.Latest.ErrorCode),
        disk.Latest.Topics.Sum(t => t.Partitions.Sum(p => p.PartitionSize)), Math.Max(0, disk.Latest.TotalBytes - disk.Latest.UsableBytes),
        disk.Latest.TotalBytes, disk.FullInDays);

    private static IEnumerable<GroupHistory> Worst(IEnumerable<GroupHistory> groups, string? topic = null) =>
        groups.OrderByDescending(g => Math.Round(g.LagIn(topic).Seconds.Last)).ThenByDescending(g => g.LagIn(topic).Records.Last)
            .ThenBy(g => g.Listed.GroupId, StringComparer.Ordinal);

    private static PageRows.List<TRow> Page<T, TRow>(IEnumerable<T> sorted, Query query, Func<T, TRow> row) =>
        new(sorted.Count(), [.. sorted.Skip(query.Skip).Take(query.Take).Select(row)]);

    private static IEnumerable<T> Sort<T, TKey>(IEnumerable<T> rows, Func<T, TKey> key, Query query)
    {
        var order = typeof(TKey) == typeof(string) ? (IComparer<TKey>)StringComparer.OrdinalIgnoreCase : Comparer<TKey>.Default;
        return query.IsDescending ? rows.OrderByDescending(key, order) : rows.OrderBy(key, order);
    }

    private static bool Matches(string name, string? filter) =>
        string.IsNullOrEmpty(filter) || name.Contains(filter, StringComparison.OrdinalIgnoreCase);

    private static double? LagSecondsOf(TopicHistory topic) =>
        topic.Readers.Count == 0 ? null : topic.Readers.Max(g => g.LagIn(topic.Metadata.Name).Seconds.Last);

    private static int SeverityOf(TopicHistory topic) =>
        topic.Partitions.Count == 0 ? 0 : topic.Partitions.Max(p => SeverityOf(p, topic.MinInSync));

    private static int SeverityOf(PartitionHistory partition, int minInSync) =>
        partition.Metadata.LeaderId.IsNone ? 3
        : partition.Metadata.IsrNodes.Length < ClusterHealth.MinInSync(partition.Metadata, minInSync) ? 2
        : partition.Metadata.IsrNodes.Length < partition.Metadata.ReplicaNodes.Length ? 1 : 0;

    private static string? ProblemOf(TopicHistory topic) =>
        topic.Partitions.MaxBy(p => SeverityOf(p, topic.MinInSync)) is { } worst ? ProblemOf(worst, topic.MinInSync) : null;

    private static string? ProblemOf(PartitionHistory partition, int minInSync) => SeverityOf(partition, minInSync) switch
    {
        3 => "no leader",
        2 => "refuses acks=all",
        1 => "under-replicated",
        _ => null,
    };

    private static long BytesOf(TopicHistory topic) => topic.Partitions.Sum(p => p.SizeBytes);

    private static long? LastRecordOf(TopicHistory topic) => topic.Partitions.Max(p => p.LastRecordMs);

    private static double Rate(Series ends) => Math.Round(Math.Max(0, ends.PerSecond(RateWindow)), 1);

    private static int[] Ids(BrokerId[] brokers) => Array.ConvertAll(brokers, b => b.Value);
}
