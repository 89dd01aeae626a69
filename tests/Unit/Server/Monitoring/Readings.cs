using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using ActorBroker.Server.Monitoring;
using ActorBroker.Server.Web.Dashboard;

namespace ActorBroker.Tests.Unit.Server.Monitoring;

/// <summary>Feeds a <see cref="ClusterHistory"/> with readings, as a cluster of one broker would.</summary>
internal sealed class Readings
{
    public ClusterHistory History { get; } = new();

    public ProblemRules Rules { get; set; } = new(TimeSpan.FromMinutes(5), Excluded: []);

    public long NowMs { get; private set; }

    /// <summary>The age of every waiting record.</summary>
    public double? AgeSeconds { get; set; } = 600;

    /// <summary>Other brokers, which do not respond.</summary>
    public BrokerId[] Silent { get; set; } = [];

    public ClusterRows Rows => new(History, Rules, NowMs);

    public ClusterProblems Problems => new(History, Rules, NowMs);

    /// <param name="partitions">The partitions of each topic in order. An end of null means that the leader did not respond.</param>
    public static LogRanges LogsOf(params (string Topic, long? End)[] partitions)
    {
        var topics = partitions.GroupBy(each => each.Topic, each => each.End).ToList();
        return new(
            topics.ToDictionary(topic => topic.Key, topic => new MetadataResponse.Topic
            {
                Name = topic.Key,
                TopicId = new((UInt128)(topics.IndexOf(topic) + 100)),
                IsInternal = topic.Key.StartsWith("__", StringComparison.Ordinal),
                Partitions = [.. topic.Select((_, index) => Partition(index))],
            }),
            topics.SelectMany(topic => topic.Index().Where(end => end.Item is not null)
                .Select(end => (new TopicPartition(topic.Key, end.Index), new LogRange(0, end.Item!.Value)))).ToDictionary());
    }

    public static ConsumerState Group(string name, params (string Topic, int Partition, long Offset)[] offsets) => new(
        ConsumerKind.Group, name, offsets.ToDictionary(each => new TopicPartition(each.Topic, each.Partition), o => new Position(o.Offset)))
    {
        State = "Stable",
        Members = 1,
    };

    /// <summary>Adds a reading one second after the last.</summary>
    public void Add(LogRanges logs, ConsumerState[] consumers, bool hasAllConsumers = true, int seconds = 1)
    {
        NowMs += seconds * 1000L;
        var cluster = new DescribeClusterResponse { ControllerId = new(1) };
        MetadataResponse.Topic[] topics = [.. logs.Topics.Values];
        History.Add(ClusterHealth.Of(cluster, Silent, topics, [], [], []), cluster, topics, []);
        History.AddLogs(NowMs, logs);
        History.AddConsumers(NowMs, consumers.Select(each => LagReader.Measure(each, logs, (_, _) => AgeSeconds)), hasAllConsumers);
        History.IsLoaded = true;
    }

    private static MetadataResponse.Partition Partition(int index) =>
        new() { Index = index, LeaderId = new(1), ReplicaNodes = [new(1)], IsrNodes = [new(1)] };
}
