using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Knows which records are committed and which of them have an intact copy, without the broker's recovery or integrity code. It
/// feeds the disks' writes, the leaders' high watermarks, the metadata and the faults to the ledger and the judge of each
/// partition.</summary>
internal sealed class StorageOracle
{
    private readonly IReadOnlyList<SimulatedBroker> _brokers;
    private readonly Features _features;
    private readonly Func<TopicPartition, Offset> _deletedBefore;
    private readonly Dictionary<TopicPartition, (PartitionLedger Ledger, LossJudge Judge)> _partitions = [];
    private readonly Dictionary<SimulatedBroker, RecentWrites> _recentWrites;
    private readonly List<Leadership> _leaderships = [];

    /// <summary>The partitions that have been appended to a file with a bad page since the last <see cref="Observe"/>.</summary>
    private readonly HashSet<TopicPartition> _onBadPages = [];

    /// <summary>The damaged files that are directly in a data directory.</summary>
    private readonly HashSet<(SimulatedBroker Broker, string Path)> _directoryFiles = [];

    /// <param name="deletedBefore">Returns the offset below which a client has asked to delete a partition's records.</param>
    public StorageOracle(
        SimulatedWorld world, IReadOnlyList<SimulatedBroker> brokers, LeaderLog leaders, Features features,
        Func<TopicPartition, Offset> deletedBefore)
    {
        _brokers = brokers;
        _features = features;
        _deletedBefore = deletedBefore;
        _recentWrites = brokers.ToDictionary(broker => broker, broker => new RecentWrites(world, broker));
        // While voters change, any one of them may be needed, or be a majority by itself.
        var majority = (brokers.Count / 2) + 1;
        Journal = features.VoterChanges ? new(brokers, brokers.Count, 1) : new(brokers, majority, majority);
        foreach (var broker in brokers) broker.Disk.Writing += write => Write(broker, write);
        leaders.Began += (node, partition) => _leaderships.Add(new(brokers.Single(broker => broker.Node == node), node, partition));
        world.BeforeStep += Observe;
    }

    public JournalOracle Journal { get; }

    /// <summary>The newest metadata that any broker has had. It is kept while all brokers are down.</summary>
    public MetadataImage Metadata { get; private set; } = MetadataImage.Empty;

    /// <summary>The first wrong loss or report, or null.</summary>
    public string? Violation { get; private set; }

    /// <summary>The partitions that have lost batches.</summary>
    public IEnumerable<PartitionLedger> Losses => _partitions.Values.Select(each => each.Ledger).Where(ledger => ledger.HasLost);

    public int UnknowableLosses => _partitions.Values.Sum(each => each.Judge.UnknowableLosses);

    public PartitionLedger LedgerOf(TopicPartition partition) => Of(partition).Ledger;

    public bool HasUnknowableLoss(TopicPartition partition) => Of(partition).Judge.UnknowableLosses > 0;

    /// <summary>Applies an edit, and finds out what it destroys.</summary>
    public void JudgeDamage(SimulatedBroker victim, DiskEdit edit)
    {
        Census(CensusCause.Brokers);
        var segments = edit.Paths.Distinct().Where(path => edit.Effect == EditEffect.Corrupts && DiskFiles.IsSegment(path))
            .ToDictionary(path => path, path => HeldIn(victim, path));
        var voters = _brokers.Where(broker => Metadata.Voters.Voters.Any(voter => voter.Id == broker.Id));
        Journal.JudgeDamage(victim, edit, voters, () => edit.Apply(victim.Disk));
        // Another file that has the same batches is a leftover of a compaction or a repair.
        foreach (var batch in segments.SelectMany(before => before.Value.Except(HeldIn(victim, before.Key))).ToList())
            batch.Copies.Accidental.Add(victim.Id);
        foreach (var path in edit.Paths)
            if (DiskFiles.PartitionOf(path) is { } partition) Damage(LedgerOf(partition), victim, edit, path);
        DamageDirectory(victim, edit);
        Census(CensusCause.Damage);
    }

    /// <summary>Cuts a broker's power, and finds out what that destroys. Only flushed bytes count as a copy afterwards.</summary>
    public void JudgePowerCut(SimulatedBroker victim, Action cut)
    {
        Census(CensusCause.Brokers);
        var flushed = victim.Disk.FlushedFiles().Where(file => DiskFiles.IsSegment(file.Key))
            .ToLookup(file => DiskFiles.PartitionOf(file.Key), file => file.Value);
        cut();
        _recentWrites[victim].HasRebooted = true;
        foreach (var (ledger, _) in _partitions.Values)
        {
            foreach (var batch in CopyCensus.Stored(ledger, victim).Except(CopyCensus.Stored(ledger, flushed[ledger.Partition])))
                batch.Copies.Accidental.Add(victim.Id);
            if (!_features.Flushes) _recentWrites[victim].Forget(ledger);
        }
        Census(_features.Flushes ? CensusCause.Routine : CensusCause.LostCache);
    }

    /// <summary>Finds out what a broker that is about to start can't recover. On Windows, it can't know that it has not rebooted.</summary>
    public void JudgeStart(SimulatedBroker broker)
    {
        var recent = _recentWrites[broker];
        var mayBeTorn = recent.HasRebooted || _features.Windows;
        if (!mayBeTorn && _features.Flushes) return;
        foreach (var (ledger, _) in _partitions.Values.Where(each => each.Ledger.Damaged.Contains(broker.Id)))
        {
            Census(ledger.Partition, CensusCause.Brokers);
            if (mayBeTorn) recent.DiscountTornTail(ledger);
            else recent.DiscountUnconfirmedEnd(ledger);
            Census(ledger.Partition, CensusCause.LostCache);
        }
    }

    /// <summary>Returns a data directory that may have lost its identity, because several of its own files are damaged, or null.</summary>
    public string? AnonymousDirectoryOf(SimulatedBroker broker) => broker.Folders.FirstOrDefault(
        directory => _directoryFiles.Count(file => file.Broker == broker && DiskFiles.IsUnder(directory, file.Path)) > 1);

    /// <summary>Describes a report that calls records lost although they are not. Returns null if an operator may accept all.</summary>
    public string? Objection(DescribeHealthResponse.Partition report)
    {
        var partition = new TopicPartition(report.Topic, report.Index);
        Census(partition, CensusCause.Brokers);
        return (
            from fault in report.Faults
            let kind = (ReplicaFaultKind)fault.Kind
            where kind is ReplicaFaultKind.Unrepairable or ReplicaFaultKind.Diverged && !fault.IsAccepted
            let objection = Of(partition).Judge.Objection(fault)
            where objection is not null
            select $"broker {fault.Replica} reports {partition} as {kind} at {fault.From}..{fault.To}, but {objection}").FirstOrDefault();
    }

    /// <summary>Describes a replica whose segments differ from the committed log. Returns null if there is none.</summary>
    public string? Defect() => (
        from partition in PartitionsOf(Metadata)
        from broker in ReplicasOf(partition)
        let defect = ReplicaJudge.Defect(LedgerOf(partition), broker)
        where defect is not null
        select $"on {broker.Host}, {defect}").FirstOrDefault();

    /// <summary>Describes a loss that the brokers could know but have not reported. Returns null if there is none.</summary>
    public string? Unreported() => _partitions.Values.Select(each => each.Judge.Unreported()).FirstOrDefault(loss => loss is not null);

    /// <summary>Catches up with the brokers. It runs before each step, so the oracle knows of a commit before any client does.</summary>
    public void Observe()
    {
        for (var i = 0; i < _brokers.Count; i++)
            if (_brokers[i] is { Node.IsMute: false, Replicas.Metadata.Newest: var image } && image.Version > Metadata.Version)
                Change(image);
        for (var i = 0; i < _leaderships.Count; i++)
            if (!Follow(_leaderships[i])) _leaderships.RemoveAt(i--);
        if (_onBadPages.Count == 0) return;
        foreach (var partition in _onBadPages) Census(partition, CensusCause.Brokers);
        _onBadPages.Clear();
    }

    private static IEnumerable<TopicPartition> PartitionsOf(MetadataImage image) =>
        image.Topics.Values.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Name, partition.Index));

    private (PartitionLedger Ledger, LossJudge Judge) Of(TopicPartition partition) =>
        _partitions.TryGetValue(partition, out var known) ? known : Add(partition);

    private (PartitionLedger Ledger, LossJudge Judge) Add(TopicPartition partition)
    {
        var ledger = new PartitionLedger(partition, () => _deletedBefore(partition));
        var allowsUnclean = _features.UncleanElections == UncleanElections.ByOperator
            || (_features.UncleanElections == UncleanElections.ByConfig && partition.Topic == ClusterRun.Topic);
        return _partitions[partition] = (ledger, new(ledger) { AllowsUncleanElections = allowsUnclean });
    }

    private IEnumerable<SimulatedBroker> ReplicasOf(TopicPartition partition) =>
        _brokers.Where(broker => Metadata.Partition(partition)?.Replicas.Contains(broker.Id) == true);

    private void Write(SimulatedBroker broker, FileWrite write)
    {
        if (DiskFiles.IsInJournal(write.Path)) Journal.Write(broker, write);
        if (DiskFiles.PartitionOf(write.Path) is not { } partition) return;
        foreach (var bytes in FetchJudge.IntactBatchesOf(write.Bytes))
            if (LedgerOf(partition).Write(broker.Id, bytes) is { } batch) _recentWrites[broker].Writes(batch);
        if (write.Unreadable is not null) _onBadPages.Add(partition);
    }

    private void Damage(PartitionLedger ledger, SimulatedBroker victim, DiskEdit edit, string path)
    {
        ledger.Damaged.Add(victim.Id);
        ledger.HasDamagedCache |= victim.IsRunning && DiskFiles.IsSegment(path);
        if (!DiskFiles.IsSegment(path) || !_features.Flushes) _recentWrites[victim].Forget(ledger);
        foreach (var batch in CopyCensus.Stored(ledger, [edit.Misplaced])) batch.Copies.Accidental.Add(victim.Id);
    }

    /// <summary>Notes damage to a whole data directory, or to the files that are directly in it.</summary>
    private void DamageDirectory(SimulatedBroker victim, DiskEdit edit)
    {
        if (edit.Effect == EditEffect.Corrupts)
        {
            var paths = edit.Paths.Where(path => victim.Folders.Contains(Path.GetDirectoryName(path) ?? "")).ToList();
            if (paths.Count == 0) return;
            _directoryFiles.UnionWith(paths.Select(path => (victim, path)));
        }
        else if (!victim.Folders.Contains(edit.Paths[0])) return;
        else _directoryFiles.RemoveWhere(file => file.Broker == victim && DiskFiles.IsUnder(edit.Paths[0], file.Path));

        var hasLostCheckpoints = edit.Effect == EditEffect.RollsBack || AnonymousDirectoryOf(victim) is not null;
        foreach (var ledger in PartitionsOf(Metadata).Select(LedgerOf))
        {
            ledger.Damaged.Add(victim.Id);
            if (hasLostCheckpoints) ledger.Forgetful.Add(victim.Id);
        }
    }

    private HashSet<WrittenBatch> HeldIn(SimulatedBroker broker, string path) =>
        DiskFiles.PartitionOf(path) is { } partition ? CopyCensus.HeldIn(LedgerOf(partition), broker, path) : [];

    private void Census(CensusCause cause)
    {
        if (cause == CensusCause.Brokers) Observe();
        foreach (var partition in _partitions.Keys) Census(partition, cause);
    }

    private void Census(TopicPartition partition, CensusCause cause) => CopyCensus.Take(LedgerOf(partition), ReplicasOf(partition), cause);

    private void Change(MetadataImage image)
    {
        var before = Metadata;
        var changed = PartitionsOf(image).Where(partition => !ReferenceEquals(image.Partition(partition), before.Partition(partition)))
            .ToList();
        var reassigned = changed.FindAll(
            partition => before.Partition(partition)?.Replicas.Except(image.Partition(partition)!.Replicas).Any() == true);
        foreach (var partition in PartitionsOf(before).Where(each => image.Topic(each.Topic)?.Id != before.Topic(each.Topic)?.Id))
            _partitions.Remove(partition);
        foreach (var partition in reassigned) Census(partition, CensusCause.Brokers);
        Metadata = image;
        foreach (var partition in reassigned) Census(partition, CensusCause.Routine);
        foreach (var partition in PartitionsOf(image)) LedgerOf(partition).Cleanup = CleanupOf(partition.Topic);
        foreach (var partition in changed)
        {
            var state = image.Partition(partition)!; // The list was made from this image.
            if (!state.Health.Losses.IsEmpty) Census(partition, CensusCause.Brokers);
            var violation = Of(partition).Judge.Changes(state);
            Violation ??= violation;
        }
    }

    private Cleanup CleanupOf(string topic) =>
        topic == EventWriter.Topic || ScheduledTopic.Is(topic) || (ClusterRun.IsOfAmqp(Metadata, topic) && topic != AmqpClient.Copy)
            ? Cleanup.Anything
            : Metadata.ConfigsOf(ConfigResource.Topic(topic)).GetValueOrDefault("cleanup.policy") == "compact"
                ? Cleanup.Compaction
                : Cleanup.Nothing;

    /// <returns>False if the leadership can commit nothing more.</returns>
    private bool Follow(Leadership leadership)
    {
        // What a broker does after its power has failed never happens.
        if (leadership.Node.IsMute) return false;
        if (leadership.Replica is null && !TryBegin(leadership)) return leadership.Node.State != NodeState.Ended;
        if (leadership is not { Replica: { } replica, Ledger: { } ledger } || replica.Led?.Epoch != leadership.Epoch) return false;
        // A leader that is cut off serves until its lease ends, and an operator can force an election before then.
        if (leadership.Epoch < ledger.LedIn && Of(ledger.Partition).Judge.HasEndedUncleanly(leadership.Epoch))
        {
            ledger.CommitRevoked(leadership.Broker.Id, leadership.Epoch, replica.HighWatermark);
            return leadership.Node.State != NodeState.Ended;
        }
        if (leadership.Epoch < ledger.RewoundIn) return false;
        if (replica.HighWatermark != leadership.HighWatermark) Commit(leadership, ledger, replica.HighWatermark);
        return leadership.Node.State != NodeState.Ended;
    }

    /// <summary>This is not part of <see cref="Follow"/>, which would allocate the closure in every step.</summary>
    private static void Commit(Leadership leadership, PartitionLedger ledger, Offset highWatermark)
    {
        leadership.HighWatermark = highWatermark;
        ledger.Commit(leadership.Broker.Id, leadership.Epoch, highWatermark, () => CopyCensus.Stored(ledger, leadership.Broker));
    }

    /// <returns>False if the broker doesn't show the replica yet.</returns>
    private bool TryBegin(Leadership leadership)
    {
        var (broker, node, partition) = leadership;
        if (broker.Node != node || broker.Replica(partition) is not { Led: { } led } replica) return false;
        var (ledger, judge) = Of(partition);
        leadership.Replica = replica;
        leadership.Ledger = ledger;
        leadership.Epoch = led.Epoch;
        if (led.Epoch > ledger.LedIn) ledger.LedIn = led.Epoch;
        // A broker with old metadata may take a role that it has already lost.
        if (led.Epoch <= ledger.RewoundIn || (ledger.Committed is [.., var last] && led.Epoch <= last.CommittedIn)) return true;
        var end = ledger.AgreedEnd(broker.Id, replica.LogStart, led.LogEnd, () => CopyCensus.Stored(ledger, broker));
        if (end == ledger.End) return true;
        Census(partition, CensusCause.Brokers);
        var violation = judge.Rewinds(broker.Id, led.Epoch, end);
        Violation ??= violation;
        return true;
    }

    /// <summary>A replica's time as the leader in one epoch. The properties are set once the broker shows the replica.</summary>
    private sealed record Leadership(SimulatedBroker Broker, SimulatedNode Node, TopicPartition Partition)
    {
        public LocalReplica? Replica { get; set; }

        public PartitionLedger? Ledger { get; set; }

        public Epoch Epoch { get; set; }

        /// <summary>The value at the last <see cref="Observe"/>.</summary>
        public Offset HighWatermark { get; set; } = Offset.None;
    }
}
