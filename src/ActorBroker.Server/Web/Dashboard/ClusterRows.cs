using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Makes the overview and the rows of brokers and disks from the cluster's history, which must have a health.</summary>
internal sealed class ClusterRows
{
    private const int WorstRows = 8;
    private const int LargestTopics = 5;

    /// <summary>Further problems of the same kind are only counted.</summary>
    private const int ProblemsPerKind = 10;

    private readonly ClusterHistory _history;
    private readonly ClusterProblems _problems;

    public ClusterRows(ClusterHistory history, ProblemRules rules, long nowMs)
    {
        _history = history;
        _problems = new(history, rules, nowMs);
        Consumers = new(history, _problems, nowMs);
        Topics = new(history, Consumers);
    }

    public ConsumerRows Consumers { get; }

    public TopicRows Topics { get; }

    public PageRows.Overview Overview()
    {
        var all = _problems.Find();
        var shown = all.GroupBy(problem => problem.Kind).SelectMany(same => same.Take(ProblemsPerKind)).ToList();
        var topics = _history.Topics.Values.Where(topic => !topic.IsInternal).ToList();
        var consumers = Consumers.List(new(Take: WorstRows));
        return new(
            _history.IsLoaded, _history.Health!.Controller, [.. shown.Select(problem => problem.Text)],
            [.. shown.Select(problem => problem.Page)], all.Count, [.. _problems.Caveats()], topics.Count,
            topics.Sum(topic => topic.Partitions.Count), Count(consumer => consumer.IsGroup), Count(consumer => consumer.Queue is not null),
            consumers.Matches, _history.Rate, _history.Appended.Rates, Brokers(),
            Topics.List(new(Take: WorstRows)).Rows, consumers.Rows);

        int? Count(Func<ConsumerState, bool> selects) =>
            _history.HasAllConsumers ? _history.Consumers.Values.Count(each => selects(each.Consumer)) : null;
    }

    public PageRows.Cluster Cluster() =>
        new(_history.Health!.ClusterId, [.. _problems.Find().Where(problem => problem.IsOfCluster).Select(each => each.Text)], Brokers());

    private PageRows.Broker[] Brokers()
    {
        var partitions = _history.Topics.Values.SelectMany(topic => topic.Partitions, (_, each) => each.Metadata).ToList();
        var health = _history.Health!;
        return
        [
            .. _history.Brokers.OrderBy(broker => broker.BrokerId.Value).Select(broker => new PageRows.Broker(
                broker.BrokerId.Value, $"{broker.Host}:{broker.Port}", broker.Rack,
                health.UnreachableBrokers.Contains(broker.BrokerId.Value) ? "unreachable"
                    : broker.IsDraining ? "decommissioned" : "running",
                health.Controller == broker.BrokerId.Value, partitions.Count(each => each.LeaderId == broker.BrokerId),
                partitions.Count(each => each.ReplicaNodes.Contains(broker.BrokerId)),
                [.. _history.Disks.Where(disk => disk.Key.Broker == broker.BrokerId)
                    .Select(disk => Disk(disk.Key.Directory, disk.Value))])),
        ];
    }

    private PageRows.Disk Disk(string directory, DiskHistory disk)
    {
        var latest = disk.Latest;
        var sizes = latest.Topics.Select(topic => new PageRows.TopicSize(
            topic.Name, _history.Topics.GetValueOrDefault(topic.Name)?.DisplayName ?? topic.Name,
            topic.Partitions.Sum(each => each.PartitionSize))).ToList();
        var isKnown = latest is { TotalBytes: > 0, UsableBytes: >= 0 };
        return new(
            directory, latest.ErrorCode == ErrorCode.None ? null : ErrorTexts.NameOf(latest.ErrorCode), sizes.Sum(topic => topic.Bytes),
            isKnown ? latest.UsableBytes : null, isKnown ? latest.TotalBytes : null, disk.FullInDays,
            [.. sizes.Where(topic => topic.Bytes > 0).OrderByDescending(topic => topic.Bytes).Take(LargestTopics)]);
    }
}
