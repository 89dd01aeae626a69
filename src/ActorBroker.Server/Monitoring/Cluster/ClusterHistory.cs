using ActorBroker.Client.Admin.Applications;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Monitoring;

/// <summary>The state of the cluster and its last minutes. This class has no clock, sends no requests, and is not thread-safe.</summary>
internal sealed class ClusterHistory
{
    /// <summary>The last health, or null if no broker has responded yet.</summary>
    public ClusterHealth? Health { get; private set; }

    /// <summary>Why the last reading failed, or null if it succeeded.</summary>
    public string? Failure { get; set; }

    /// <summary>False until the first reading has ended. Before that, the absence of problems means nothing.</summary>
    public bool IsLoaded { get; set; }

    /// <summary>False if the last reading may have missed consumers.</summary>
    public bool HasAllConsumers { get; private set; }

    public DescribeClusterResponse.Broker[] Brokers { get; private set; } = [];

    public Dictionary<(BrokerId Broker, string Directory), DiskHistory> Disks { get; } = [];

    public Dictionary<string, TopicHistory> Topics { get; } = [];

    /// <summary>The consumers, by <see cref="ConsumerHistory.Key"/>.</summary>
    public Dictionary<string, ConsumerHistory> Consumers { get; private set; } = [];

    /// <summary>The records that were appended to the topics of applications while they were observed.</summary>
    public Series Appended { get; } = new();

    /// <summary>The records per second in the topics of applications, or null if one of their rates is unknown.</summary>
    public double? Rate =>
        Topics.Values.All(topic => topic.IsInternal || topic.Partitions.TrueForAll(each => each.Log is not null)) ? Appended.Rate : null;

    public void Add(
        ClusterHealth health, DescribeClusterResponse cluster, MetadataResponse.Topic[] topics, Dictionary<string, int> minInSync)
    {
        Health = health;
        Brokers = cluster.Brokers;
        foreach (var gone in Topics.Keys.Except(topics.Select(topic => topic.Name!)).ToList()) Topics.Remove(gone);
        foreach (var gone in Disks.Keys.Where(disk => !Array.Exists(Brokers, each => each.BrokerId == disk.Broker)).ToList())
            Disks.Remove(gone);
        foreach (var topic in topics)
        {
            if (!Topics.TryGetValue(topic.Name!, out var known) || known.Metadata.TopicId != topic.TopicId)
                Topics[topic.Name!] = known = new(topic);
            known.Update(topic, minInSync.GetValueOrDefault(topic.Name!, 1));
        }
    }

    public void AddDisks(long nowMs, BrokerId broker, DescribeLogDirsResponse.Result[] directories)
    {
        foreach (var gone in Disks.Keys.Where(disk => disk.Broker == broker && directories.All(d => d.LogDir != disk.Directory)).ToList())
            Disks.Remove(gone);
        foreach (var directory in directories)
        {
            if (!Disks.TryGetValue((broker, directory.LogDir), out var disk)) Disks[(broker, directory.LogDir)] = disk = new();
            disk.Latest = directory;
            if (directory.UsableBytes >= 0) disk.UsedBytes.Add(nowMs, directory.TotalBytes - directory.UsableBytes);
            foreach (var topic in directory.Topics)
                foreach (var partition in topic.Partitions.Where(p => !p.IsFutureKey))
                    if (Partition(new(topic.Name, partition.PartitionIndex)) is { } known && known.Metadata.LeaderId == broker)
                        known.SizeBytes = partition.PartitionSize;
        }
    }

    public void AddLogs(long nowMs, LogRanges logs)
    {
        var appended = 0L;
        foreach (var topic in Topics.Values)
        {
            var own = topic.AddLogs(nowMs, logs);
            if (!topic.IsInternal) appended += own;
        }
        Appended.Add(nowMs, Appended.Last + appended);
    }

    public void AddLastRecords(Dictionary<TopicPartition, long> timestampsMs)
    {
        foreach (var (id, timestampMs) in timestampsMs)
            if (Partition(id) is { } partition) partition.LastRecordMs = Math.Max(partition.LastRecordMs ?? 0, timestampMs);
    }

    /// <param name="isComplete">False if consumers may be missing. Those of earlier readings then stay, with an unknown lag.</param>
    public void AddConsumers(long nowMs, IEnumerable<ConsumerLag> lags, bool isComplete)
    {
        var current = lags.Select(MarkStreamStep).ToList();
        if (!isComplete)
            current.AddRange(Consumers.Values.ExceptBy(current.Select(IdentityOf), old => IdentityOf(old.Latest))
                .Select(old => old.Latest.AsUnknown()).ToList());

        var consumers = new Dictionary<string, ConsumerHistory>(current.Count);
        foreach (var topic in Topics.Values) topic.Readers.Clear();
        foreach (var lag in current)
        {
            var key = KeyOf(lag.Consumer);
            while (consumers.ContainsKey(key)) key += "'"; // A queue's name can imitate that of a queue in another virtual host.
            var history = consumers[key] = Consumers.GetValueOrDefault(key) ?? new(key);
            history.Add(nowMs, lag);
            foreach (var topic in lag.Consumer.Topics) Topics.GetValueOrDefault(topic)?.Readers.Add(history);
        }
        Consumers = consumers;
        HasAllConsumers = isComplete;

        static (ConsumerKind, string) IdentityOf(ConsumerLag lag) =>
            (lag.Consumer.IsGroup ? ConsumerKind.Group : lag.Consumer.Kind, lag.Consumer.Name);
    }

    /// <param name="waiting">The topics whose delayed records wait on each broker, or null if a broker did not report them.</param>
    public void AddWaiting(IEnumerable<DescribeLogDirsResponse.WaitingTopic>? waiting)
    {
        var byTopic = waiting?.ToLookup(each => each.Name, each => each.Records);
        foreach (var (name, topic) in Topics) topic.Waiting = byTopic?[name].Sum();
    }

    /// <summary>Counts the records of these dead-letter topics that were neither redriven nor discarded. A topic whose leader did not
    /// respond keeps its count.</summary>
    /// <param name="unknown">The topics that may be dead-letter topics.</param>
    public void AddDeadLetters(
        IReadOnlySet<string> deadLetterTopics, IReadOnlySet<string> unknown, Dictionary<TopicPartition, RedriveProgress> handled)
    {
        foreach (var (name, topic) in Topics.Where(each => each.Value.Partitions.TrueForAll(partition => partition.Log is not null)))
            topic.DeadLetters = unknown.Contains(name) ? null
                : deadLetterTopics.Contains(name) ? topic.Partitions.Sum(each => Pending(name, each)) : 0;

        long Pending(string topic, PartitionHistory partition) =>
            handled.GetValueOrDefault(new(topic, partition.Metadata.Index), RedriveProgress.None)
                .CountPending(partition.Log!.Value.Start, partition.Log.Value.End);
    }

    public PartitionHistory? Partition(TopicPartition id) =>
        Topics.TryGetValue(id.Topic, out var topic) && id.Partition < topic.Partitions.Count ? topic.Partitions[id.Partition] : null;

    /// <summary>A group may have any id, but must not get the history or the alarms of another consumer.</summary>
    private static string KeyOf(ConsumerState consumer) => !consumer.IsGroup ? $"{consumer.Noun}:{consumer.Name}"
        : consumer.Name.Split(':') is ["queue" or "exchange" or "sink" or "group", _, ..] ? $"group:{consumer.Name}"
        : consumer.Name;

    private ConsumerLag MarkStreamStep(ConsumerLag lag) =>
        lag.Consumer.Kind is ConsumerKind.Group
        && Topics.GetValueOrDefault(ApplicationNames.ChangelogOf(lag.Consumer.Name)) is { Metadata.Kind: TopicKind.Changelog }
            ? lag with { Consumer = lag.Consumer with { Kind = ConsumerKind.StreamStep } }
            : lag;
}
