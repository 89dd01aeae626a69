using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Backups;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Simulation.Simulator.World;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>
/// Runs three brokers, producers and consumers under the faults of one seed. Then the faults of a majority end, which must
/// serve while the other broker stays broken. Then all faults end, and the cluster must recover with all replicas in sync and all
/// acknowledged records.
/// </summary>
internal sealed partial class ClusterRun : IDisposable
{
    public const string Topic = "t";
    public const string DelayedTopic = "delayed";
    public const string ExchangeTopic = "exchange";
    public const string Group = "g";
    public const string MembersGroup = "m";

    private const int BrokerCount = 3;
    private const int Partitions = 2;
    private const string ArchivedTopic = "archived";
    private const string ExpiringTopic = "expiring";
    private const string RackGroup = "r";
    private const string ShareGroup = "s";

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(5);

    /// <summary>The time without writes after which each replica has checkpointed its high watermark.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(12);

    private readonly Recorder _recorder;
    private readonly LeaderLog _leaders = new();
    private readonly List<Producer> _producers = [];
    private readonly List<(string Group, TopicPartition Partition, Consumer Consumer)> _consumers = [];
    private readonly Dictionary<SimulatedBroker, TimeSpan> _startAt = [];
    private readonly Features _features;
    private readonly List<Teller> _bank = [];
    private readonly List<ShareWorker> _workers = [];
    private readonly KeyValueTable _table = new();
    private readonly List<EventWriter> _eventWriters = [];
    private readonly EventHistory _events = new();
    private readonly SinkDisk _sinkDisk;
    private readonly AmqpWorkload _amqp;
    private readonly BackupTool _backupTool;
    private readonly BackupWorkload? _backup;
    private readonly MirrorRun? _mirror;
    private Auditor? _auditor;
    private Administrator? _administrator;
    private VoterChanger? _voterChanger;

    /// <summary>The brokers that stopped uncleanly, or may do so because a disk is full, and have not been in sync since. The
    /// value tells whether the broker may have lost records.</summary>
    private readonly Dictionary<SimulatedBroker, bool> _unclean = [];

    /// <param name="seed">Determines the faults, and the order of all steps.</param>
    /// <param name="trace">Receives a description of each step.</param>
    /// <param name="plan">Replaces the seed's faults.</param>
    /// <param name="features">Replaces the seed's features.</param>
    public ClusterRun(int seed, Action<string>? trace = null, IReadOnlyList<Fault>? plan = null, Features? features = null)
    {
        Seed = seed;
        World = new SimulatedWorld(seed, trace);
        _recorder = new Recorder(World);
        _features = features ?? Features.Of(seed);
        _amqp = new(_recorder, Watch);
        _sinkDisk = new(World);
        _mirror = _features.Mirror ? new(World, _recorder, _features, NewestMetadata, Watch) : null;
        _backup = _features.Backups ? new(World, _recorder, _amqp.History, NewestMetadata) : null;
        Brokers =
        [
            .. Enumerable.Range(1, BrokerCount).Select(id => new SimulatedBroker(World, id, BrokerCount, _features, _leaders)
            {
                SinkDisk = _sinkDisk,
                BackupDisk = _backup?.Disk,
            }),
        ];
        _copies = new(Brokers) { ReplicasMove = _features.Administrator || _features.Balancing };
        _journal = new(Brokers);
        _backupTool = new(Brokers, Features.RandomOf(seed, nameof(Features.Windows)));
        _storageRandom = Features.RandomOf(seed, nameof(Features.LyingDisks));
        Plan = plan ??
        [
            .. FaultPlan.Of(World.Random, Hosts, ClientHosts, _features.Disks > 1)
                .Concat(_features.LyingDisks ? StorageFaultPlan.Of(_storageRandom, Hosts, _features.WrongClock) : [])
                .OrderBy(fault => fault.AtSeconds),
        ];
    }

    public static ImmutableArray<string> Hosts { get; } = [.. Enumerable.Range(1, BrokerCount).Select(SimulatedBroker.HostOf)];

    public static ImmutableArray<string> ClientHosts { get; } = ["c1", "c2"];

    public int Seed { get; }
    public SimulatedWorld World { get; }
    public IReadOnlyList<Fault> Plan { get; }
    public ImmutableArray<SimulatedBroker> Brokers { get; }

    /// <summary>The offset after the last record that a producer knows to be committed.</summary>
    public Offset AcknowledgedEnd(TopicPartition partition) => _recorder.AcknowledgedEnd(partition);

    /// <summary>A summary in one line, which is the same for equal runs.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"seed {Seed}: {World.Steps} steps in {World.Now.TotalSeconds:F1} s, {_recorder.AcknowledgedCount} of "
        + $"{_recorder.ProducedCount} records, {_recorder.ConsumedCount} consumed ({_recorder.FollowerReads} from followers), "
        + $"{_recorder.CommitCount} offsets, {_recorder.DeliveryCount} deliveries, "
        + $"{_events.Values.Count} events ({_events.Refused.Count} refused), {_amqp.History.Confirmed.Count} confirms, "
        + $"{_recorder.GenerationCount} generations, {_voterChanger?.Changes ?? 0} voter changes, "
        + $"{Brokers.Sum(broker => broker.WindowsFiles?.Violations)} sharing violations, "
        + $"{(_mirror is null ? "" : $"{_mirror}, ")}"
        + $"{(_backup is null ? "" : $"{_backup.Points.Count} recovery points, ")}"
        + $"{Damages.Count} damages, {_leaders.Count} leader epochs{_features}, hashes {World.TraceHash:x} {_recorder.Hash:x}");

    public void Dispose()
    {
        World.Dispose();
        foreach (var broker in Brokers) broker.Dispose();
        _mirror?.Dispose();
    }

    /// <returns>The failure, also for an exception of the simulation itself; null: none.</returns>
    public string? TryExecute()
    {
        try
        {
            return Execute();
        }
        catch (Exception e) // It is reported like a violation, and the other seeds still run.
        {
            return Failed(e.ToString());
        }
    }

    /// <returns>The failure; null: none.</returns>
    private string? Execute()
    {
        if (Begin() is { } failed) return failed;
        var begin = World.Now;
        _backupTool.Start();
        _backup?.ScheduleFaults();
        foreach (var fault in Plan)
        {
            Run(begin + TimeSpan.FromSeconds(fault.AtSeconds) - World.Now);
            if (Violation() is { } violated) return Failed(violated);
            Inflict(fault);
        }
        Run(begin + TimeSpan.FromSeconds(FaultPlan.LastFaultSeconds) - World.Now);
        _backupTool.Stop();
        if (!CompletesVoters())
            return Failed(Violation() ?? $"the voters are not complete {SettleLimit} after the last fault: {Unhealthy()}");
        if (!RepairsDamage())
            return Failed(Violation() ?? $"not repaired {RepairLimit} after the last fault: {Unhealthy() ?? Defect()}");
        if (ServesWithLastingFault() is { } stuck) return Failed(Violation() ?? stuck);
        Heal(Brokers);
        _recorder.IsEnding = true;
        var isHealthy = RunUntil(() => IsHealthy() && Undone() is null, SettleLimit);
        if (Violation() is { } violation) return Failed(violation);
        if (!isHealthy) return Failed($"not recovered {SettleLimit} after the last fault: {Unhealthy() ?? Undone()}");
        if (_features.Delays) AdvanceClocks();
        if (_features.Amqp && DrainQueues() is { } owed) return Failed(Violation() ?? owed);
        _sinkDisk.Files.Fault = null;
        if (_features.Sinks) RunUntil(() => IsHealthy() && NotArchived() is null, SettleLimit);
        Run(Quiet);
        // Leaders may be moving back to their preferred replicas now, and followers may be copying the newest offsets of a group.
        RunUntil(() => IsHealthy() && (Defect() ?? Unequal() ?? Diverged() ?? NotForwarded() ?? NotMirrored()) is null, Look * 40);
        if ((Violation() ?? Unhealthy() ?? Undeleted() ?? Defect() ?? Unequal() ?? Shortened()) is { } bad) return Failed(bad);
        if ((Diverged() ?? NotForwarded() ?? NotArchived() ?? NotMirrored()) is { } late) return Failed(late);
        if (_leaders.Count == 0) return Failed("the brokers' logs had no entry about a leader, so leaders were not checked");
        var anomalies = HistoryChecker.Check(History());
        if (!anomalies.IsEmpty) return Failed(string.Join("\n  ", anomalies.Take(5)) + Count(anomalies.Length));
        return _backup is not null && CheckBackup(_backup) is { } unrestorable ? Failed(unrestorable) : null;
    }

    /// <summary>Starts the brokers and clients, and waits until the cluster works.</summary>
    /// <returns>The failure; null: none.</returns>
    public string? Begin()
    {
        foreach (var broker in Brokers) broker.Start();
        StartClients();
        if (!RunUntil(() => IsHealthy() && _recorder.ConsumedCount > 0, SettleLimit))
            return Failed($"the cluster did not start: {Unhealthy()}");
        _recorder.HasBegun = true;
        return null;
    }

    /// <summary>Fewer than three voters need not survive a lasting fault. So they must recover from the other faults first, and
    /// grow again.</summary>
    private bool CompletesVoters()
    {
        if (_voterChanger is not { } changer) return true;
        Heal(Brokers);
        changer.IsEnding = true;
        return RunUntil(() => changer.IsDone, SettleLimit);
    }

    /// <summary>Clocks have jumped, and a record may be due by the clock of another broker.</summary>
    private void AdvanceClocks()
    {
        foreach (var broker in Brokers) broker.Node!.Time.ShiftTimeOfDay(FaultPlan.LongestClockJump * 3);
    }

    private static string Count(int anomalies) =>
        anomalies > 5 ? string.Create(CultureInfo.InvariantCulture, $"\n  ... {anomalies} in all") : "";

    private string Failed(string why) => string.Create(CultureInfo.InvariantCulture,
        $"seed {Seed} at {World.Now.TotalSeconds:F1}s{_features}: {why}\n  {string.Join("\n  ", Plan)}"
        + $"{string.Concat(Damages.Select(damage => $"\n  damage at {damage}"))}");

    private bool RunUntil(Func<bool> condition, TimeSpan limit)
    {
        for (var end = World.Now + limit; !condition();)
        {
            if (World.Now >= end || Violation() is not null) return false;
            Run(Look);
        }
        return true;
    }

    private void Run(TimeSpan time)
    {
        for (var end = World.Now + time; World.Now < end;)
        {
            World.RunFor(Look < end - World.Now ? Look : end - World.Now);
            RestartBrokers();
            _backupTool.Step();
            _backup?.Step();
        }
    }

    /// <summary>The reason why a client is not done; null: all are done.</summary>
    private string? Undone() =>
        _producers.Exists(p => !p.IsDone) ? "producers are not done"
        : _features.Members > 0 && !_recorder.IsAtEnd(MembersGroup, Topic) ? "the group with members has not committed all"
        : _features.Members > 0 && !_recorder.IsStable(MembersGroup, Topic, Brokers[0].Metadata.Topic(Topic)!.Partitions.Length)
            ? "the group with members is not stable"
        : _consumers.Exists(c => c.Consumer.Position < _recorder.AcknowledgedEnd(c.Partition)) ? "consumers are not at the end"
        : _bank.Exists(teller => !teller.IsDone) || _auditor is { IsDone: false } ? "the bank is not audited"
        : _workers.Exists(worker => !worker.IsDone) ? "the share group has not finished all records"
        : _eventWriters.Exists(writer => !writer.IsDone) ? "a key lacks events that were acknowledged"
        : _features.Amqp && _amqp.History.FinishedPublishers < ClientHosts.Length ? "a publisher waits for its confirms"
        : _administrator is { IsDone: false } ? "the last reassignments are not done"
        : _mirror?.Undone() ?? NotForwarded();

    private string? Violation() => _recorder.Violations.FirstOrDefault() ?? _leaders.Violation ?? ReportedLoss()
        ?? _mirror?.Violation() ?? Brokers.SelectMany(b => b.MirrorErrors, (b, error) => $"{b.Host} logged: {error}").FirstOrDefault()
        ?? Brokers.SelectMany(b => b.BackupErrors.Where(e => !_backup!.IsExpected(e)), (b, e) => $"{b.Host} logged: {e}").FirstOrDefault()
        ?? Brokers.Where(b => b.EndedByItself > 0).Select(b => $"the process of {b.Host} has ended by itself").FirstOrDefault();

    /// <summary>The faults always leave a copy of each committed record, so the controller must record no data loss.</summary>
    private string? ReportedLoss() => (
        from topic in NewestMetadata().Topics.Values
        from partition in topic.Partitions
        where !_wipedOnlyReplicas.Contains((topic.Id, partition.Index))
        from loss in partition.Health.Losses
        select $"the controller reports data loss in {topic.Name}-{partition.Index}: {loss}").FirstOrDefault();

    /// <summary>Restarts stopped brokers after a delay, and updates <see cref="_unclean"/>.</summary>
    private void RestartBrokers()
    {
        foreach (var broker in Brokers)
        {
            if (broker.IsRunning || broker == _broken) continue;
            if (!_startAt.TryGetValue(broker, out var at)) _startAt[broker] = at = World.Now + TimeSpan.FromSeconds(1);
            if (World.Now < at) continue;
            _startAt.Remove(broker);
            broker.Disk.EndProcess();
            broker.Start();
        }
        _newest = NewestMetadata();
        foreach (var broker in _unclean.Keys.Where(b => !b.HasFailedDisk && !b.HasFullDisk && !b.HasSlowDisk && IsInSync(b)).ToArray())
        {
            if (_replaced == broker && !broker.Voter.Counts) continue;
            _unclean.Remove(broker);
            if (_replaced == broker) _replaced = null;
            if (_reverted == broker) _reverted = null;
        }
    }

    private bool IsHealthy() => Unhealthy() is null;

    /// <summary>The reason why the cluster is not healthy; null: all brokers are active, all replicas are in sync, and all
    /// brokers have the same metadata.</summary>
    private string? Unhealthy()
    {
        foreach (var broker in Brokers)
        {
            if (!broker.IsRunning) return $"{broker.Host} does not run{(broker.StartFailed is { } e ? $": {e.Message}" : "")}";
            if (!broker.Voter.Counts) return $"{broker.Host} does not vote yet";
            var image = broker.Metadata;
            if (image.Topic(Topic) is null) return $"{broker.Host} has no topic at version {image.Version}";
            if (image.Version != Brokers[0].Metadata.Version)
                return $"{broker.Host} is at version {image.Version}, {Brokers[0].Host} at {Brokers[0].Metadata.Version}";
            if (Brokers.FirstOrDefault(b => !image.IsActive(b.Id)) is { } away) return $"{broker.Host} sees {away.Host} as not active";
            var all = from topic in image.Topics.Values from partition in topic.Partitions select Unhealthy(topic.Name, partition);
            if (all.FirstOrDefault(reason => reason is not null) is { } bad) return bad;
        }
        return null;
    }

    private string? Unhealthy(string topic, PartitionImage partition)
    {
        if (partition.Leader.IsNone) return $"{topic}-{partition.Index} has no leader";
        if (partition.Health.Faults is [var fault, ..]) return $"{topic}-{partition.Index} has a faulty replica, {fault}";
        if (partition.IsMoving) return $"{topic}-{partition.Index} is being moved to [{string.Join(',', partition.Replicas)}]";
        if (Brokers.FirstOrDefault(b => partition.Replicas.Contains(b.Id) && !b.Serves(topic, partition.Index)) is { } broker)
            return $"{broker.Host} does not serve its replica of {topic}-{partition.Index}";
        if (_administrator?.HasLastReplicas(new(topic, partition.Index), partition.Replicas) == false)
            return $"{topic}-{partition.Index} is on [{string.Join(',', partition.Replicas)}], which is not the last reassignment";
        return partition.Isr.Length == partition.Replicas.Length
            ? null
            : $"{topic}-{partition.Index} has [{string.Join(',', partition.Isr)}] in sync, led by {partition.Leader}";
    }

    /// <summary>A broker that still has the files of a replica that was moved away; null: none.</summary>
    private string? Undeleted() => (
        from broker in Brokers
        let mine = broker.Metadata.Topics.Values.SelectMany(t => t.Partitions.Where(p => p.Replicas.Contains(broker.Id))
            .Select(p => new TopicPartition(t.Name, p.Index))).ToHashSet()
        from folder in broker.Folders.SelectMany(broker.Disk.List)
        where folder.IsDirectory && PartitionFolderName.TryParse(folder.Name, out var partition) && !mine.Contains(partition)
        select $"{broker.Host} still has {folder.Name}").FirstOrDefault();

    /// <summary>Is the broker in sync by its own metadata, and do no others have newer metadata?</summary>
    private bool IsInSync(SimulatedBroker broker)
    {
        var image = broker.Metadata;
        return image.Topics.Count > 0 && image.IsActive(broker.Id) && Brokers.All(b => b.Metadata.Version <= image.Version)
            && image.Topics.Values.All(t => t.Partitions.All(p => !p.Replicas.Contains(broker.Id) || p.Isr.Contains(broker.Id)));
    }
}
