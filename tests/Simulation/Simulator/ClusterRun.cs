using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Backups;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using ActorBroker.Tests.Simulation.Simulator.World;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>
/// Runs three brokers, producers and consumers under the faults of one seed. Then the faults of a majority end, which must
/// serve while the other broker stays broken. Then all faults end, and the cluster must recover with all replicas in sync and all
/// committed records that the <see cref="StorageOracle"/> has not seen destroyed.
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
    private const string ForgottenMetadata = "a majority of the voters has lost committed metadata without a trace";

    private static readonly TimeSpan Look = TimeSpan.FromSeconds(0.5);
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan RepairLimit = TimeSpan.FromSeconds(90);

    /// <summary>The time without writes after which each replica knows the final high watermark.</summary>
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
    private readonly List<Registrar> _registrars = [];
    private readonly SchemaHistory _schemas = new();
    private readonly SinkDisk _sinkDisk;
    private readonly AmqpWorkload _amqp;
    private readonly BackupTool _backupTool;
    private readonly BackupWorkload? _backup;
    private readonly MirrorRun? _mirror;
    private readonly StorageOracle _oracle;
    private readonly StorageFaults _storage;
    private Operator? _operator;
    private Scanner? _scanner;
    private Auditor? _auditor;
    private Administrator? _administrator;
    private VoterChanger? _voterChanger;

    /// <param name="seed">Determines the faults, and the order of all steps.</param>
    /// <param name="trace">Receives a description of each step.</param>
    /// <param name="plan">Replaces the seed's faults.</param>
    /// <param name="features">Replaces the seed's features.</param>
    public ClusterRun(int seed, Action<string>? trace = null, IReadOnlyList<Fault>? plan = null, Features? features = null)
    {
        Seed = seed;
        World = new SimulatedWorld(seed, trace);
        _features = features ?? Features.Of(seed);
        _sinkDisk = new(World);
        var backupDisk = _features.Backups ? new BackupDisk(World) : null;
        Brokers =
        [
            .. Enumerable.Range(1, BrokerCount).Select(id => new SimulatedBroker(World, id, BrokerCount, _features, _leaders)
            {
                SinkDisk = _sinkDisk,
                BackupDisk = backupDisk,
            }),
        ];
        _oracle = new(World, Brokers, _leaders, _features, DeletedBefore);
        _recorder = new Recorder(World, _oracle);
        _amqp = new(_recorder, Watch);
        _mirror = _features.Mirror ? new(World, _recorder, _features, () => _oracle.Metadata, Watch) : null;
        _backup = backupDisk is null ? null : new(World, backupDisk, _recorder, _amqp.History, () => _oracle.Metadata);
        _backupTool = new(Brokers, Features.RandomOf(seed, nameof(Features.Windows)));
        var storageRandom = Features.RandomOf(seed, nameof(Features.LyingDisks));
        _storage = new(World, Brokers, _oracle, storageRandom, StartAfter) { CachesWrites = !_features.Flushes };
        Plan = plan ??
        [
            .. FaultPlan.Of(World.Random, Hosts, ClientHosts, _features.Disks > 1)
                .Concat(_features.LyingDisks ? StorageFaultPlan.Of(storageRandom, Hosts, _features.WrongClock) : [])
                .Concat(_features.UncleanElections == UncleanElections.None ? [] : FaultPlan.LoneLeader(storageRandom, Hosts))
                .OrderBy(fault => fault.AtSeconds),
        ];
    }

    public static ImmutableArray<string> Hosts { get; } = [.. Enumerable.Range(1, BrokerCount).Select(SimulatedBroker.HostOf)];

    public static ImmutableArray<string> ClientHosts { get; } = ["c1", "c2"];

    public int Seed { get; }
    public SimulatedWorld World { get; }
    public IReadOnlyList<Fault> Plan { get; }
    public ImmutableArray<SimulatedBroker> Brokers { get; }

    /// <summary>The damage that was done so far.</summary>
    public IReadOnlyList<string> Damages => _storage.Damages;

    /// <summary>The partitions that have lost records.</summary>
    public IEnumerable<TopicPartition> Losses => _oracle.Losses.Select(ledger => ledger.Partition);

    /// <summary>Why the run has passed without recovering, or null.</summary>
    public string? EndedEarly { get; private set; }

    /// <summary>The offset after the last record that a producer knows to be committed.</summary>
    public Offset AcknowledgedEnd(TopicPartition partition) => _recorder.AcknowledgedEnd(partition);

    /// <summary>A summary in one line, which is the same for equal runs.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture,
        $"seed {Seed}: {World.Steps} steps in {World.Now.TotalSeconds:F1} s, {_recorder.AcknowledgedCount} of "
        + $"{_recorder.ProducedCount} records, {_recorder.ConsumedCount} consumed ({_recorder.FollowerReads} from followers), "
        + $"{_recorder.CommitCount} offsets, {_recorder.DeliveryCount} deliveries, "
        + $"{_events.Values.Count} events ({_events.Refused.Count} refused), {_amqp.History.Confirmed.Count} confirms, "
        + $"{_schemas.Assigned.Count} schemas, {_recorder.GenerationCount} generations, {_voterChanger?.Changes ?? 0} voter changes, "
        + $"{Brokers.Sum(broker => broker.WindowsFiles?.Violations)} sharing violations, "
        + $"{(_mirror is null ? "" : $"{_mirror}, ")}"
        + $"{(_backup is null ? "" : $"{_backup.Points.Count} recovery points, ")}"
        + $"{Damages.Count} damages, losses in [{string.Join(',', Losses)}] ({_oracle.UnknowableLosses} batches without a trace), "
        + $"{_leaders.Count} leader epochs{_features}, {(EndedEarly is null ? "" : $"ended early: {EndedEarly}, ")}"
        + $"hashes {World.TraceHash:x} {_recorder.Hash:x}");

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
            var failure = Execute();
            if (!_oracle.Journal.HasForgotten) return failure;
            EndedEarly = ForgottenMetadata;
            return null;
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
            var before = World.Now;
            Inflict(fault);
            begin += World.Now - before; // A clean stop takes time, and the later faults keep their distances.
        }
        Run(begin + TimeSpan.FromSeconds(FaultPlan.LastFaultSeconds) - World.Now);
        _backupTool.Stop();
        if (HasLostQuorum()) return JudgeStop();
        if (!CompletesVoters())
            return Failed(Violation() ?? $"the voters are not complete {SettleLimit} after the last fault: {Unhealthy()}");
        // The only intact copy of a batch may be on the broker that the liveness check takes away, unless the others are undamaged.
        var broken = _storage.Victims.Count == 1 ? _storage.Victims.Single() : Brokers[World.Random.Next(Brokers.Length)];
        if (_storage.Victims.Count > 1 && !RepairsDamage())
            return Failed(Violation() ?? $"not repaired {RepairLimit} after the last fault: {Unhealthy() ?? _oracle.Defect()}");
        if (ServesWithLastingFault(broken) is { } stuck) return Failed(Violation() ?? stuck);
        Heal(Brokers);
        _recorder.IsEnding = true;
        if (!RepairsDamage())
            return Failed(Violation() ?? $"not repaired {RepairLimit} after the last fault: {Unhealthy() ?? _oracle.Defect()}");
        var isHealthy = RunUntil(() => IsHealthy() && Undone() is null, SettleLimit);
        if (Violation() is { } violation) return Failed(violation);
        if (!isHealthy) return Failed($"not recovered {SettleLimit} after the last fault: {Unhealthy() ?? Undone()}");
        if (_features.Delays) AdvanceClocks();
        if (_features.Amqp && DrainQueues() is { } owed) return Failed(Violation() ?? owed);
        _sinkDisk.Files.Fault = null;
        if (_features.Sinks) RunUntil(() => IsHealthy() && NotArchived() is null, SettleLimit);
        Run(Quiet);
        if (ReadsAllReplicas() is { } unread) return Failed(Violation() ?? unread);
        // Leaders may be moving back to their preferred replicas now, and followers may be copying the newest offsets of a group.
        RunUntil(() => FinalDifference() is null, Look * 40);
        if ((Violation() ?? FinalDifference() ?? Undeleted() ?? NotArchived() ?? _oracle.Unreported()) is { } bad) return Failed(bad);
        if (_leaders.Count == 0) return Failed("the brokers' logs had no entry about a leader, so leaders were not checked");
        var anomalies = HistoryChecker.Check(History());
        if (!anomalies.IsEmpty) return Failed(string.Join("\n  ", anomalies.Take(5)) + Count(anomalies.Length));
        if (_features.Failback && _mirror is not null && FailBack(_mirror) is { } notBack) return Failed(Violation() ?? notBack);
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

    /// <summary>Ends all faults if the voters may be unable to elect a controller, and returns whether that is so.</summary>
    private bool HasLostQuorum()
    {
        if (!_oracle.Journal.MayStop) return false;
        Heal(Brokers);
        return !RunUntil(() => !_oracle.Journal.MayStop, RepairLimit) && !Brokers.Any(broker => broker.RunsController);
    }

    /// <summary>A cluster that can't know its metadata must say so.</summary>
    private string? JudgeStop()
    {
        if (Violation() is { } violation) return Failed(violation);
        if (!RunUntil(() => Brokers.Any(broker => broker.Voter.HasReportedNoQuorum || broker.StartFailed is not null), RepairLimit))
            return Failed("a majority of the journals is damaged, and the cluster has stopped without saying so");
        EndedEarly = "a majority of the journals is damaged, and the cluster has stopped";
        return null;
    }

    private bool RepairsDamage()
    {
        Heal(Brokers);
        return _storage.Victims.Count == 0 || RunUntil(() => IsHealthy() && _oracle.Defect() is null, RepairLimit);
    }

    /// <returns>The failure; null: none.</returns>
    private string? ReadsAllReplicas()
    {
        var scanner = _scanner!; // Begin has started it.
        scanner.Node.Queue(() => Watch(scanner.ReadAllAsync()));
        return RunUntil(() => scanner.Unread is null, RepairLimit) ? null : scanner.Unread;
    }

    /// <summary>Fails back while the former source has faults again, and one broker of this cluster restarts.</summary>
    /// <returns>The failure; null: none.</returns>
    private string? FailBack(MirrorRun mirror)
    {
        var failback = mirror.StartFailback();
        Run(TimeSpan.FromSeconds(World.Random.NextDouble() * 4));
        Restart(Brokers[World.Random.Next(Brokers.Length)]);
        if (!RunUntil(() => failback.Undone is null && IsHealthy(), SettleLimit)) return $"no failback: {failback.Undone ?? Unhealthy()}";
        return mirror.FailbackDifference(
            partition => ReplicasOf(_oracle.Metadata.Topic(partition.Topic)!).First(replica => replica.Partition == partition).Committed());
    }

    private string? FinalDifference() => Unhealthy() ?? _oracle.Defect() ?? Unequal() ?? Diverged() ?? NotForwarded() ?? NotMirrored();

    private Offset DeletedBefore(TopicPartition partition) => _recorder.DeletedBefore(partition);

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
        foreach (var broker in Brokers) JudgeFailedStart(broker); // The world also runs while a fault waits for a broker to stop.
        for (var end = World.Now + time; World.Now < end && Violation() is null;)
        {
            World.RunFor(Look < end - World.Now ? Look : end - World.Now);
            RestartBrokers();
            _oracle.Journal.Refresh(_oracle.Metadata.Version);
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
        : _registrars.Exists(registrar => !registrar.IsDone) ? "the schema registry is unavailable"
        : _features.Amqp && _amqp.History.FinishedPublishers < ClientHosts.Length ? "a publisher waits for its confirms"
        : _administrator is { IsDone: false } ? "the last reassignments are not done"
        : _mirror?.Undone() ?? NotForwarded();

    /// <summary>Why the run must end now, or null.</summary>
    private string? Violation() => (_oracle.Journal.HasForgotten ? ForgottenMetadata : null)
        ?? _oracle.Violation ?? _recorder.Violations.FirstOrDefault() ?? _leaders.Violation
        ?? _mirror?.Violation() ?? Logged(broker => broker.MirrorErrors.Where(_ => !_recorder.HasLost(MirroredTopics.Names)))
        ?? Logged(broker => broker.BackupErrors.Where(error => _backup?.IsExpected(error) != true))
        ?? Brokers.Where(b => b.EndedByItself > 0).Select(b => $"{b.Host} has exited by itself: {b.StartFailed?.Message}").FirstOrDefault();

    private string? Logged(Func<SimulatedBroker, IEnumerable<string>> errors) =>
        Brokers.SelectMany(errors, (broker, error) => $"{broker.Host} logged: {error}").FirstOrDefault();

    /// <summary>Restarts stopped brokers after a delay.</summary>
    private void RestartBrokers()
    {
        foreach (var broker in Brokers)
        {
            JudgeFailedStart(broker);
            if (broker.IsRunning || broker == _broken) continue;
            if (!_startAt.TryGetValue(broker, out var at)) _startAt[broker] = at = World.Now + TimeSpan.FromSeconds(1);
            if (World.Now < at) continue;
            _startAt.Remove(broker);
            broker.Disk.EndProcess();
            _oracle.JudgeStart(broker);
            broker.Start();
        }
    }

    /// <summary>A broker may refuse to start if it can't know the metadata, or whose data directory it has. The operator replaces such a
    /// directory.</summary>
    private void JudgeFailedStart(SimulatedBroker broker)
    {
        if (broker is not { EndedByItself: > 0, StartFailed: not null }) return;
        var anonymous = _oracle.AnonymousDirectoryOf(broker);
        if (anonymous is not null) _storage.ReplaceDisk(broker, anonymous);
        if (anonymous is not null || _oracle.Journal.MayStop) broker.EndedByItself = 0;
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
        if (partition.Health.Faults is [var fault, ..])
            return _operator?.Objection ?? $"{topic}-{partition.Index} has a faulty replica, {fault}";
        if (partition.Health.Losses is [var loss, ..]) return $"{topic}-{partition.Index} still reports {loss}";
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
        from folders in broker.PartitionFolders()
        where broker.Metadata.Partition(folders.Key)?.Replicas.Contains(broker.Id) != true
        select $"{broker.Host} still has {folders.First()}").FirstOrDefault();
}
