using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Simulation.Simulator.World;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Records the requests and responses of clients.</summary>
/// <param name="oracle">Null for a cluster whose disks have no faults.</param>
internal sealed class Recorder(SimulatedWorld world, StorageOracle? oracle = null)
{
    /// <summary>Longer than the session of a member that has ended without a request to leave.</summary>
    private static readonly TimeSpan StableAfter = TimeSpan.FromSeconds(10);

    private readonly List<ProduceAttempt> _produced = [];
    private readonly List<ConsumedRecord> _consumed = [];
    private readonly List<OffsetEvent> _commits = [];
    private readonly List<PlannedAssignment> _planned = [];
    private readonly List<ReceivedAssignment> _received = [];
    private readonly List<Ownership> _owned = [];
    private readonly List<Delivery> _deliveries = [];
    private readonly Dictionary<TopicPartition, Offset> _acknowledgedEnds = [];
    private readonly Dictionary<(string Group, TopicPartition Partition), Offset> _committed = [];
    private readonly Dictionary<TopicPartition, Offset> _deleted = [];
    private ulong _hash = 14695981039346656037;

    /// <summary>The cluster is complete. A commit before that would create the offsets topic with fewer replicas.</summary>
    public bool HasBegun { get; set; }

    /// <summary>The clients send no new records.</summary>
    public bool IsEnding { get; set; }

    /// <summary>Responses that no client should ever get.</summary>
    public List<string> Violations { get; } = [];

    public StorageOracle? Oracle => oracle;

    /// <summary>True if any partition has lost records.</summary>
    public bool HasLostAny => oracle?.Losses.Any() == true;

    public int ProducedCount => _produced.Count;

    public int AcknowledgedCount { get; private set; }

    public int ConsumedCount => _consumed.Count;

    public int CommitCount => _commits.Count;

    /// <summary>The number of records that members of share groups received.</summary>
    public int DeliveryCount => _deliveries.Count;

    /// <summary>The number of records read from followers.</summary>
    public int FollowerReads { get; set; }

    /// <summary>The number of generations with assignments.</summary>
    public int GenerationCount => _received.Select(t => (t.Group, t.Generation)).Distinct().Count();

    /// <summary>A hash of all recorded events.</summary>
    public ulong Hash => _hash;

    /// <summary>Returns whether one of these topics has lost records, or an internal topic, on which any workload may depend.</summary>
    /// <remarks>The oracle has judged such a loss, and goes on judging each batch. But a workload's own invariants, such as the balance
    /// of a bank, can't hold any more.</remarks>
    public bool HasLost(params string[] topics) =>
        oracle?.Losses.Any(ledger => topics.Contains(ledger.Partition.Topic) || TopicImage.IsInternalName(ledger.Partition.Topic)) == true;

    /// <summary>Records a violation of an invariant that holds as long as a topic has lost nothing.</summary>
    public void ViolatedUnlessLost(string topic, string violation)
    {
        if (!HasLost(topic)) Violations.Add(violation);
    }

    /// <summary>Has the oracle judge the records of a response.</summary>
    /// <param name="from">The fetch offset, or null if the response may omit any batch.</param>
    /// <param name="aborted">Null unless the request is read_committed.</param>
    /// <returns>The leading batches that match their CRC, or none after a violation.</returns>
    public List<RawBatch> Received(
        TopicPartition partition, BrokerId broker, ReadOnlySpan<byte> records, Offset? from = null,
        FetchResponse.AbortedTransaction[]? aborted = null)
    {
        var batches = FetchJudge.IntactBatchesOf(records);
        if (oracle is null) return batches;
        var judge = new FetchJudge(oracle.LedgerOf(partition));
        if ((judge.Judge(records, from) ?? (aborted is null ? null : judge.JudgeTransactions(batches, aborted))) is not { } wrong)
            return batches;
        Violations.Add($"a client that read {partition}{(from is null ? "" : $" at offset {from}")} from broker {broker} got {wrong}");
        return [];
    }

    /// <returns>The index for <see cref="Acknowledged"/>.</returns>
    public int Sending(string key, string value, bool isIdempotent = true)
    {
        _produced.Add(new(key, value, isIdempotent, Acknowledged: null));
        return _produced.Count - 1;
    }

    public void Acknowledged(int attempt, TopicPartition partition, Offset offset)
    {
        AcknowledgedCount++;
        Mix(offset.Value);
        _produced[attempt] = _produced[attempt] with { Acknowledged = new(partition, offset) };
        if (!offset.IsNone)
            _acknowledgedEnds[partition] = Protocol.Offset.Max(_acknowledgedEnds.GetValueOrDefault(partition), offset + 1);
    }

    public void Consumed(string group, TopicPartition partition, Offset offset, string? value)
    {
        Mix(offset.Value);
        _consumed.Add(new(group, partition, offset, value));
    }

    /// <returns>The index for <see cref="Answered"/>.</returns>
    public int Delivered(Delivery delivery)
    {
        Mix(delivery.Count);
        _deliveries.Add(delivery);
        return _deliveries.Count - 1;
    }

    public void Answered(int delivery, DeliveryAnswer answer) => _deliveries[delivery] = _deliveries[delivery] with { Answer = answer };

    public void Offset(string group, TopicPartition partition, Offset offset, TimeSpan started, TimeSpan ended)
    {
        Mix(offset.Value);
        _commits.Add(new(group, partition, offset, started.Ticks, ended.Ticks));
        _committed[(group, partition)] = Protocol.Offset.Max(_committed.GetValueOrDefault((group, partition)), offset);
    }

    public void Planned(PlannedAssignment plan) => _planned.Add(plan);

    public void Received(ReceivedAssignment assignment)
    {
        Mix(assignment.Generation);
        _received.Add(assignment);
    }

    /// <param name="end">Until then the coordinator gives the partition to no other member.</param>
    public Ownership Owns(string group, TopicPartition partition, string member, TimeSpan end)
    {
        var owned = new Ownership(group, partition, member, world.Now) { End = end };
        _owned.Add(owned);
        return owned;
    }

    public void Released(Ownership owned)
    {
        owned.IsReleased = true;
        if (world.Now < owned.End) owned.End = world.Now;
    }

    /// <summary>Has each partition one owner, for longer than a session?</summary>
    public bool IsStable(string group, string topic, int partitions)
    {
        var owned = _owned.Where(each => !each.IsReleased && each.Group == group && each.Partition.Topic == topic).ToList();
        return owned.Count == partitions && owned.DistinctBy(each => each.Partition).Count() == partitions
            && world.Now - owned.Max(each => each.Start) > StableAfter;
    }

    /// <summary>The offset after the last acknowledged record that the log can still have.</summary>
    public Offset AcknowledgedEnd(TopicPartition partition) => Surviving(partition, _acknowledgedEnds.GetValueOrDefault(partition));

    /// <summary>Limits an offset to the end of a partition that has lost records.</summary>
    public Offset Surviving(TopicPartition partition, Offset end) =>
        oracle?.LedgerOf(partition) is { HasLost: true } ledger ? Protocol.Offset.Min(end, ledger.End) : end;

    public IEnumerable<string> AcknowledgedValues(string topic) =>
        _produced.Where(attempt => attempt.Acknowledged?.Partition.Topic == topic).Select(attempt => attempt.Value);

    public IEnumerable<string> AcknowledgedValues(TopicPartition partition) =>
        _produced.Where(attempt => attempt.Acknowledged?.Partition == partition).Select(attempt => attempt.Value);

    public void Deleting(TopicPartition partition, Offset before) =>
        _deleted[partition] = Protocol.Offset.Max(DeletedBefore(partition), before);

    /// <summary>The administrator may have deleted the records below this offset.</summary>
    public Offset DeletedBefore(TopicPartition partition) => _deleted.GetValueOrDefault(partition);

    /// <summary>The highest committed offset; zero: none.</summary>
    public Offset Committed(string group, TopicPartition partition) => _committed.GetValueOrDefault((group, partition));

    /// <summary>Has the group committed offsets after all acknowledged records?</summary>
    public bool IsAtEnd(string group, string topic) =>
        _acknowledgedEnds.Keys.All(partition => partition.Topic != topic || Committed(group, partition) >= AcknowledgedEnd(partition));

    public History History(IEnumerable<ReplicaLog> logs, IEnumerable<InSyncReplicas> inSync) =>
        new([.. _produced], [.. _consumed], [.. _commits], [.. logs], [.. inSync])
        {
            Planned = [.. _planned],
            Received = [.. _received],
            Deliveries = [.. _deliveries],
            Owned =
                [.. _owned.Select(each => new OwnedPartition(each.Group, each.Partition, each.Member, each.Start.Ticks, each.End.Ticks))],
        };

    private void Mix(long value) => _hash = (_hash ^ (ulong)value) * 1099511628211;
}

/// <summary>A member of a group has a partition.</summary>
internal sealed class Ownership(string group, TopicPartition partition, string member, TimeSpan start)
{
    public string Group => group;

    public TopicPartition Partition => partition;

    public string Member => member;

    public TimeSpan Start => start;

    /// <summary>The member has released the partition, or other members may have it from then on.</summary>
    public TimeSpan End { get; set; }

    public bool IsReleased { get; set; }
}
