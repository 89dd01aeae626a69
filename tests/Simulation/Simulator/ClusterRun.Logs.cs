using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>This part compares the files of the replicas with each other and with what the clients have sent.</summary>
internal sealed partial class ClusterRun
{
    public static readonly string[] BoundTopics = ["bound-a", "bound-b"];

    private static readonly string[] TopicsWithSinks = [ArchivedTopic, Teller.Topic, DelayedTopic];
    private static readonly string[] CheckedInOtherWays =
    [
        Teller.Topic, SimulatedOptions.DeadLetterTopic, KeyValueTable.Topic, EventWriter.Topic, ProbeTopic, Registrar.Topic,
        .. BoundTopics, .. MirroredTopics.Names,
    ];

    /// <summary>Describes two replicas of a queue that have different messages, or of a topic without compaction that start or end at
    /// different offsets. Returns null if there are none.</summary>
    private string? Unequal() => (
        from topic in Brokers[0].Metadata.Topics.Values
        where !IsCompacted(topic)
        from replicas in ReplicasOf(topic).GroupBy(replica => replica.Partition)
        let first = replicas.First()
        from replica in replicas.Skip(1)
        let difference = LosesFinishedMessages(topic) ? QueueDifference(first, replica) : BoundsDifference(first, replica)
        where difference is not null
        select $"{replica.Partition} differs on {first.Broker.Host} and {replica.Broker.Host}: {difference}").FirstOrDefault();

    private static string? BoundsDifference(Replica one, Replica other) =>
        one.End != other.End ? $"they end at {one.End} and at {other.End}"
        : one.Start != other.Start ? $"they start at {one.Start} and at {other.Start}"
        : null;

    private bool IsCompacted(TopicImage topic) =>
        Brokers[0].Metadata.ConfigsOf(ConfigResource.Topic(topic.Name)).GetValueOrDefault("cleanup.policy") == "compact";

    /// <summary>Each replica of a queue removes the finished messages on its own, except in the queue that keeps its log.</summary>
    private bool LosesFinishedMessages(TopicImage topic) =>
        Brokers[0].Metadata.Queue(topic.Name) is { IsDurable: true } && topic.Name != AmqpClient.Copy;

    /// <summary>Two replicas of a queue must have the same end and the same message at each offset. Only a finished message may be
    /// missing in one of them.</summary>
    private string? QueueDifference(Replica one, Replica other)
    {
        var mine = one.Committed();
        var theirs = other.Committed();
        var start = Offset.Max(one.Start, other.Start);
        if (Offset.Max(mine.End, start) != Offset.Max(theirs.End, start)) return $"they end at {mine.End} and at {theirs.End}";
        foreach (var offset in mine.Entries.Concat(theirs.Entries).GroupBy(entry => entry.Offset))
        {
            if (offset.Key < start) continue;
            if (offset.Distinct().Count() > 1) return $"they have {offset.First()} and {offset.Last()}";
            if (offset.Count() == 1 && !HasLostMessages() && !_amqp.IsFinished(one.Partition.Topic, offset.First().Value ?? ""))
                return $"only one has the unfinished message {offset.First()}";
        }
        return null;
    }

    /// <summary>Describes a replica of a compacted topic from which a consumer reads another table than from the first replica, or than
    /// the producers wrote. Returns null if there is none.</summary>
    private string? Diverged()
    {
        foreach (var topic in Brokers[0].Metadata.Topics.Values.Where(topic => IsCompacted(topic) && !_recorder.HasLost(topic.Name)))
        {
            if (topic.Name == EventWriter.Topic) continue; // It is no table. Its writers compare what each leader returns.
            foreach (var replicas in ReplicasOf(topic).GroupBy(replica => replica.Partition))
            {
                var expected = topic.Name == KeyValueTable.Topic ? [.. Rows(_table.Expected, [])] : Read(replicas.First());
                foreach (var replica in replicas)
                    if (Difference(expected, Read(replica)) is { } difference)
                    {
                        foreach (var each in replicas) World.Trace?.Invoke(
                            $"### {each.Broker.Host}:\n{string.Join('\n', each.Committed().Batches)}");
                        return $"{replica.Partition} reads differently on {replica.Broker.Host}: {difference}";
                    }
            }
        }
        return null;

        static List<string> Read(Replica replica)
        {
            var log = replica.Committed();
            return [.. Rows(log.Table(), log.OpenTransactions)];
        }

        static IEnumerable<string> Rows(SortedDictionary<string, string> table, IEnumerable<long> open) =>
            table.Select(row => $"{row.Key}={row.Value}")
                .Concat(open.Select(id => FormattableString.Invariant($"open transaction of {id}")));
    }

    /// <summary>Describes a replica of a bound topic that does not have each acknowledged record of the exchange exactly once. Returns
    /// null if there is none.</summary>
    private string? NotForwarded()
    {
        if (!_features.Exchanges || _recorder.HasLost([ExchangeTopic, .. BoundTopics])) return null;
        List<string> expected = [.. _recorder.AcknowledgedValues(ExchangeTopic)];
        foreach (var replica in BoundTopics.SelectMany(name => ReplicasOf(Brokers[0].Metadata.Topic(name)!)))
            if (Difference(expected, [.. replica.Committed().Values.Select(value => value ?? "null")]) is { } difference)
                return $"{replica.Partition} on {replica.Broker.Host} differs from the exchange: {difference}";
        return null;
    }

    /// <summary>Describes a sink whose files do not have each committed record exactly once. Returns null if there is none.</summary>
    private string? NotArchived()
    {
        if (!_features.Sinks) return null;
        foreach (var topic in TopicsWithSinks.Select(name => Brokers[0].Metadata.Topic(name)).OfType<TopicImage>())
        {
            if (_recorder.HasLost(topic.Name)) continue;
            var expected = topic.Name == Teller.Topic
                ? ReplicasOf(topic).DistinctBy(replica => replica.Partition).SelectMany(replica => replica.Committed().Values)
                : _recorder.AcknowledgedValues(topic.Name);
            if (Difference([.. expected.OfType<string>()], _sinkDisk.ValuesOf(topic.Name)) is { } difference)
                return $"the files of the sink of {topic.Name} differ from the topic: {difference}";
        }
        return null;
    }

    /// <summary>Describes a promoted replica or a group that differs from the mirror's source. Returns null if there is none.</summary>
    private string? NotMirrored() => _recorder.HasLost(MirroredTopics.Names) ? null : _mirror?.Difference(partition =>
        from replica in ReplicasOf(Brokers[0].Metadata.Topic(partition.Topic)!)
        where replica.Partition == partition
        select (replica.Broker.Host, replica.Committed()));

    /// <summary>Waits for the delayed messages, and then for their expiry. Returns the failure, or null.</summary>
    private string? DrainQueues()
    {
        foreach (var owed in (Func<string?>[])[_amqp.Undelivered, _amqp.NotExpired])
        {
            AdvanceClocks();
            if (!RunUntil(() => (HasLostMessages() || owed() is null) && IsHealthy(), SettleLimit)) return Unhealthy() ?? owed();
        }
        if (HasLostMessages()) return null;
        return ReplicasOf(Brokers[0].Metadata.Topic(AmqpClient.Copy)!)
            .Select(replica => _amqp.History.Unflagged(AmqpClient.Copy, replica.Committed().Values)).FirstOrDefault(why => why is not null);
    }

    private bool HasLostMessages() =>
        _recorder.HasLost([ExchangeTopic, .. _oracle.Metadata.Topics.Keys.Where(topic => IsOfAmqp(_oracle.Metadata, topic))]);

    /// <summary>Describes missing, surplus and repeated values. Returns null if there are none.</summary>
    public static string? Difference(List<string> expected, List<string> found)
    {
        var surplus = found.Except(expected)
            .Concat(found.CountBy(row => row).Where(row => row.Value > 1).Select(row => $"{row.Key} again"));
        var text = string.Join(", ", expected.Except(found).Select(row => $"no {row}").Take(3).Concat(surplus.Take(3)));
        return text.Length == 0 ? null : new([.. text.Select(character => char.IsControl(character) ? '.' : character)]);
    }

    private History History()
    {
        var image = Brokers[0].Metadata;
        var history = _recorder.History(
            from topic in image.Topics.Values
            where !topic.IsInternal && !CheckedInOtherWays.Contains(topic.Name) && !IsOfAmqp(image, topic.Name)
            where !_oracle.Losses.Any(ledger => Feeds(ledger.Partition.Topic, topic.Name))
            from replica in ReplicasOf(topic)
            select replica.Log(),
            from topic in image.Topics.Values
            from partition in topic.Partitions
            select new InSyncReplicas(new(topic.Name, partition.Index), partition.Replicas, partition.Isr));
        if (_recorder.HasLost(Topic, SimulatedOptions.DeadLetterTopic))
            return history with { Commits = [], Planned = [], Received = [], Owned = [], Deliveries = [] };
        return history with
        {
            Complete = _features.Members > 0 ? [new(MembersGroup, Topic)] : [],
            Shared = _features.Shares
                ?
                [
                    new(ShareGroup, Topic,
                        [.. ReplicasOf(image.Topic(SimulatedOptions.DeadLetterTopic)!).First().Committed().Values.OfType<string>()])
                    {
                        MayBeDeleted = image.Topic(Topic)!.Partitions.Select(partition => new TopicPartition(Topic, partition.Index))
                            .ToDictionary(partition => partition, _recorder.DeletedBefore),
                    },
                ]
                : [],
        };

        static bool Feeds(string source, string topic) => source == topic || (topic == DelayedTopic && ScheduledTopic.Is(source));
    }

    private IEnumerable<Replica> ReplicasOf(TopicImage topic) =>
        from partition in topic.Partitions
        from broker in Brokers
        where partition.Replicas.Contains(broker.Id)
        select new Replica(broker, new(topic.Name, partition.Index));

    private sealed record Replica(SimulatedBroker Broker, TopicPartition Partition)
    {
        public Offset Start => Broker.Replica(Partition)?.LogStart ?? Offset.None;

        public Offset End => Offset.Max(Start, Committed().End);

        public CommittedLog Committed() => new(Broker, Partition);

        public ReplicaLog Log() => new(
            Broker.Id, Partition, Start, Broker.Replica(Partition)?.HighWatermark ?? Offset.None,
            [
                .. from batch in LiveSegment.BatchesOf(Broker, Partition)
                   let isControl = batch.Header.Attributes.IsControl
                   from record in WrittenBatch.RecordsOf(batch)
                   where record.Offset >= Start
                   select new LoggedRecord(record.Offset, batch.Header.LeaderEpoch, record.Key, isControl ? null : record.Value, isControl),
            ]);
    }

    /// <summary>The AMQP workload checks the topics of its queues and delayed exchanges by their deliveries.</summary>
    public static bool IsOfAmqp(MetadataImage image, string topic) =>
        image.Queue(topic) is { IsDurable: true } || image.Routes.OfDelayTopic(topic) is not null;
}
