using System.Runtime.InteropServices;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The state of the cluster and its last minutes. This class has no clock, sends no requests, and is not thread-safe.</summary>
internal sealed class ClusterHistory
{
    /// <summary>The last health, or null if no broker has answered yet.</summary>
    public ClusterHealth? Health { get; private set; }

    /// <summary>Why the last reading failed, or null if it succeeded.</summary>
    public string? Failure { get; set; }

    public DescribeClusterResponse.Broker[] Brokers { get; private set; } = [];

    public Dictionary<(BrokerId Broker, string Directory), DiskHistory> Disks { get; } = [];

    public Dictionary<string, TopicHistory> Topics { get; } = [];

    public Dictionary<string, GroupHistory> Groups { get; } = [];

    /// <summary>All records that were ever appended.</summary>
    public Series Records { get; } = new();

    public void Add(
        ClusterHealth health, DescribeClusterResponse cluster, MetadataResponse.Topic[] topics, Dictionary<string, int> minInSync)
    {
        (Health, Brokers) = (health, cluster.Brokers);
        var names = topics.Select(t => t.Name!).ToHashSet();
        foreach (var gone in Topics.Keys.Where(name => !names.Contains(name)).ToList()) Topics.Remove(gone);
        foreach (var topic in topics)
        {
            if (!Topics.TryGetValue(topic.Name!, out var known) || known.Metadata.TopicId != topic.TopicId)
                Topics[topic.Name!] = known = new(topic);
            known.Update(topic, minInSync.GetValueOrDefault(topic.Name!, 1));
        }
    }

    public void AddDisks(long nowMs, BrokerId broker, DescribeLogDirsResponse.Result[] directories)
    {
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

    /// <param name="ends">The log ends of the partitions that have a leader.</param>
    public void AddEnds(long nowMs, IEnumerable<KeyValuePair<TopicPartition, ListOffsetsResponse.Partition>> ends)
    {
        foreach (var (id, end) in ends)
        {
            if (Partition(id) is not { } partition) continue;
            if (partition.End is { } before && end.Offset.Value > before) partition.LastRecordMs = nowMs;
            partition.End = end.Offset.Value;
            partition.Ends.Add(nowMs, end.Offset.Value);
            partition.Times.Add(end.Offset.Value, nowMs);
        }
        foreach (var topic in Topics.Values) topic.Ends.Add(nowMs, topic.Partitions.Sum(p => p.End ?? 0));
        Records.Add(nowMs, Topics.Values.Sum(t => t.Ends.Last));
    }

    public void AddStarts(IEnumerable<KeyValuePair<TopicPartition, ListOffsetsResponse.Partition>> starts)
    {
        foreach (var (id, start) in starts)
            if (Partition(id) is { } partition) partition.Start = start.Offset.Value;
    }

    public void AddLastRecords(IEnumerable<KeyValuePair<TopicPartition, ListOffsetsResponse.Partition>> newest)
    {
        foreach (var (id, record) in newest)
            if (Partition(id) is { } partition && record.Timestamp >= 0)
                partition.LastRecordMs = Math.Max(partition.LastRecordMs ?? 0, record.Timestamp);
    }

    /// <param name="owners">The queues, exchanges and sinks, which are listed among the groups.</param>
    public void AddGroups(List<ListGroupsResponse.Group> groups, Dictionary<string, OwnerState>? owners = null)
    {
        owners ??= [];
        groups = [.. groups, .. owners.Select(owner => new ListGroupsResponse.Group(owner.Key, "", "", owner.Value.Noun))];
        var names = groups.Select(g => g.GroupId).ToHashSet();
        foreach (var gone in Groups.Keys.Where(name => !names.Contains(name)).ToList()) Groups.Remove(gone);
        foreach (var group in groups)
            if (Groups.TryGetValue(group.GroupId, out var known)) known.Listed = group;
            else Groups[group.GroupId] = new(group);
        foreach (var (name, group) in Groups) group.Owner = owners.GetValueOrDefault(name);
    }

    /// <param name="offsets">The committed offsets of each group.</param>
    public void AddOffsets(long nowMs, IEnumerable<KeyValuePair<string, Dictionary<TopicPartition, long>>> offsets)
    {
        foreach (var topic in Topics.Values) topic.Readers.Clear();
        foreach (var (name, committed) in offsets)
        {
            if (!Groups.TryGetValue(name, out var group)) continue;
            group.Commit(nowMs, committed);
            AddLag(nowMs, group.Lag, group.Offsets);
            var topics = group.Offsets.ToLookup(o => o.Key.Topic);
            foreach (var gone in group.Lags.Keys.Where(topic => topics.Count < 2 || !topics.Contains(topic)).ToList())
                group.Lags.Remove(gone);
            foreach (var topic in topics)
            {
                if (topics.Count > 1)
                    AddLag(nowMs, CollectionsMarshal.GetValueRefOrAddDefault(group.Lags, topic.Key, out _) ??= new(), topic);
                if (Topics.TryGetValue(topic.Key, out var read)) read.Readers.Add(group);
            }
        }
    }

    /// <param name="waiting">For each broker, the topics whose delayed records wait there.</param>
    public void AddWaiting(IEnumerable<DescribeLogDirsResponse.WaitingTopic> waiting)
    {
        var byTopic = waiting.ToLookup(each => each.Name, each => each.Records);
        foreach (var (name, topic) in Topics) topic.Waiting = byTopic[name].Sum();
    }

    /// <summary>Counts the records of these dead-letter topics that <c>dlq redrive</c> has not sent back.</summary>
    public void AddDeadLetters(IReadOnlySet<string> deadLetterTopics, Dictionary<TopicPartition, RedriveProgress> sentBack)
    {
        foreach (var (name, topic) in Topics)
            topic.DeadLetters = !deadLetterTopics.Contains(name)
                ? 0
                : topic.Partitions.Sum(p => Left(new(name, p.Metadata.Index), p.Start ?? 0));

        long Left(TopicPartition id, long start) =>
            sentBack.GetValueOrDefault(id, RedriveProgress.None).CountPending(start, start + (LagOf(id, start) ?? 0));
    }

    private void AddLag(long nowMs, LagHistory lag, IEnumerable<KeyValuePair<TopicPartition, Progress>> offsets)
    {
        var known = offsets.Where(o => LagOf(o.Key, o.Value.Offset) is not null).ToList();
        lag.Records.Add(nowMs, known.Sum(o => LagOf(o.Key, o.Value.Offset) ?? 0));
        var seconds = known.ConvertAll(o => SecondsOf(nowMs, o.Key, o.Value.Offset));
        if (!seconds.Contains(null)) lag.Seconds.Add(nowMs, seconds.Max() ?? 0); // A missing time becomes known after the next reading.
    }

    /// <summary>The records whose times would make the lags exact, those of the largest lags first.</summary>
    public Dictionary<TopicPartition, Offset> RecordsToRead(long nowMs, int max)
    {
        var wanted = new Dictionary<TopicPartition, Offset>();
        foreach (var group in Groups.Values.Where(g => g.Lag.Records.Last > 0).OrderByDescending(g => g.Lag.Records.Last))
            foreach (var (id, progress) in group.Offsets.Where(o => LagOf(o.Key, o.Value.Offset) > 0 && HasLeader(Partition(o.Key)!)))
            {
                if (wanted.Count >= max) return wanted;
                if (Partition(id)!.Times.Find(progress.Offset, nowMs) is null or { IsRough: true }) wanted.TryAdd(id, new(progress.Offset));
            }
        return wanted;
    }

    /// <summary>True if the partition's leader answers. Otherwise a request for a record is repeated until the whole reading times
    /// out.</summary>
    private bool HasLeader(PartitionHistory partition) =>
        !partition.Metadata.LeaderId.IsNone && !Health!.UnreachableBrokers.Contains(partition.Metadata.LeaderId.Value);

    public PartitionHistory? Partition(TopicPartition id) =>
        Topics.TryGetValue(id.Topic, out var topic) && id.Partition < topic.Partitions.Count ? topic.Partitions[id.Partition] : null;

    /// <summary>The lag in records, or null if the log end is unknown.</summary>
    public long? LagOf(TopicPartition id, long offset) => Partition(id)?.End is { } end ? Math.Max(0, end - offset) : null;

    /// <summary>The age of the first record that is not consumed, or null if it is unknown.</summary>
    public double? SecondsOf(long nowMs, TopicPartition id, long offset) => LagOf(id, offset) switch
    {
        null => null,
        0 => 0,
        _ => Partition(id)!.Times.Find(offset, nowMs) is { } time ? Math.Max(0, nowMs - time.TimeMs) / 1000d : null,
    };
}
