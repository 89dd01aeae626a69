using ActorBroker.Appending;
using ActorBroker.Controller;
using ActorBroker.Controller.Quorum;
using ActorBroker.Coordinators;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.DeadLetters;
using ActorBroker.Exchanges;
using ActorBroker.Groups;
using ActorBroker.Hosting.Options;
using ActorBroker.Logs;
using ActorBroker.Membership;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Queues;
using ActorBroker.Repair;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Replicas.Regions;
using ActorBroker.Retention;
using ActorBroker.Scheduling;
using ActorBroker.Security.Quotas;
using ActorBroker.Shares;
using ActorBroker.Sinks;
using ActorBroker.Threads;
using ActorBroker.Transactions;
using Akka;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Hosting;

/// <summary>
/// <c>/user/broker</c>: starts the broker's actors. The broker can't serve without any of them, so when one of them stops, the broker stops
/// too. A restart recovers it from its logs.
/// </summary>
internal sealed class BrokerGuardian : ReceiveActor
{
    private const string FollowerName = "follower";
    private const string TransactionsName = "transactions";
    private const string GroupsName = "groups";
    private const string SharesName = "shares";
    private const string AppendsName = "appends";
    private const string LettersName = "queue-letters";
    private const string CallsName = "coordinator-calls";

    private readonly ILogger _log;
    private readonly IActorRef _metadata;
    private bool _isStopping;
    private bool _hasMetadata = true;

    public static Props Props(BrokerParts parts, IActorRef controller, CoordinatorGateways gateways) =>
        Akka.Actor.Props.Create(() => new BrokerGuardian(parts, controller, gateways));

    public BrokerGuardian(BrokerParts parts, IActorRef controller, CoordinatorGateways gateways)
    {
        _log = parts.LogOf<BrokerGuardian>();
        var fetching = FetchingOf(parts);
        var fetchers = Start(ReplicaFetchers.Props(fetching), "fetchers");
        var alterPartition = Start(AlterPartitionOf(parts), "alter-partition");
        var offline = Start(OfflineReplicas.Props(parts.Options.Id, parts.LogOf<OfflineReplicas>()), "offline");
        var transactions = Start(TransactionsOf(parts), TransactionsName);
        var replicas = ReplicasOf(parts) with
        {
            Fetchers = fetchers,
            AlterPartition = alterPartition,
            Offline = offline,
            Repairer = Start(RepairerOf(parts), "repair"),
            Transactions = transactions,
        };
        Start(UndeliveredRequests.Props(), "undelivered");
        Start(DiskWatcherOf(parts, offline), "disk-watcher");
        if (parts.Options.Cluster.IsClustered)
        {
            Start(SilentFollowersOf(parts, offline), "silent-followers");
            Start(LeaderProbes.Props(fetching, parts.Metadata), "leader-probes");
        }
        IReplicaRegion region = parts.Options.Cluster.IsClustered
            ? ShardedReplicaRegion.Start(Context.System, replicas)
            : new LocalReplicaRegion(Start(LocalReplicaRegion.Props(replicas), "replicas"));
        _metadata = Start(MetadataActor.Props(MetadataPartsOf(parts, region)), "metadata");
        Subscribe(fetchers, alterPartition, offline, transactions);
        Start(
            LogManager.Props(
                parts.Directories, parts.Disks, region, parts.Options.Logs, parts.Environment.Time, parts.LogOf<LogManager>(), parts.Clock),
            "logs");
        if (parts.Directories.All.Length > 1)
            Start(
                LogMover.Props(new MoverParts(
                    parts.Directories, parts.Disks, region, parts.Quotas.Moves, parts.Environment.Time, parts.LogOf<LogMover>())),
                "log-mover");
        Subscribe(Start(GroupsOf(parts), GroupsName));
        var shares = SharesOf(parts);
        parts.Shares.Coordinators = Start(ShareCoordinators.Props(shares), SharesName);
        parts.Shares.Partitions = Start(SharePartitions.Props(shares, parts.Shares.Coordinators), "share-partitions");
        Subscribe(parts.Shares.Coordinators, parts.Shares.Partitions);
        Start(
            ConsumedRecords.Props(
                parts.Options.Id, parts.Metadata, parts.Replicas, BrokersOf(parts, GroupsName), BrokersOf(parts, SharesName),
                BrokerConfigs.LogRetentionCheckInterval.Of(parts.Options.Settings)),
            "consumed-records");
        Subscribe(Start(RemoteAppends.Props(parts.Appender, BrokersOf(parts, AppendsName), parts.Environment.Time), AppendsName));
        Subscribe(Start(ScheduledOf(parts), "scheduled"));
        StartQueues(parts, shares);
        Start(CoordinatorCalls.Props(gateways), CallsName);
        Subscribe(Start(ExchangesOf(parts), "exchanges"));
        Subscribe(Start(SinksOf(parts), "sinks"));
        if (parts.Options.Cluster.IsClustered) Subscribe(Start(VotersFileOf(parts), "voters"));
        Start(MetadataFollower.Props(FollowerPartsOf(parts, controller)), FollowerName);
        var sizes = BalancePolicy.From(parts.Options.Settings) is { } balance
            ? Start(SizeReports.Props(parts.Options.Id, parts.Directories, parts.Metadata, balance, _log), "sizes")
            : null;

        Receive<AlterPartitionManager.Use>(use =>
        {
            alterPartition.Forward(use);
            offline.Forward(use);
            sizes?.Forward(use);
        });
        Receive<MetadataActor.StopReplicas>(stop =>
        {
            _isStopping = true;
            _metadata.Forward(stop);
            StopWithoutMetadata();
        });
        Receive<Terminated>(terminated =>
        {
            _hasMetadata &= !terminated.ActorRef.Equals(_metadata);
            StopWithoutMetadata();
            if (_isStopping) return;
            Log.PartFailed(_log, terminated.ActorRef.Path);
            parts.System.StopAsync(BrokerFailedReason.Instance);
        });
    }

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    /// <summary>Only the metadata actor can stop the replicas. If it has failed, the guardian stops, so that the sender of
    /// <see cref="MetadataActor.StopReplicas"/> does not wait for an answer.</summary>
    private void StopWithoutMetadata()
    {
        if (_isStopping && !_hasMetadata) Context.Stop(Self);
    }

    private void StartQueues(BrokerParts parts, SharesEnvironment shares)
    {
        var others = BrokersOf(parts, LettersName);
        var actors = new QueueActors(
            Start(DurableQueues.Props(parts.Queues, shares), "durable-queues"),
            Start(TemporaryQueues.Props(parts.Queues), "temporary-queues"),
            Start(RemoteQueues.Props(parts.Queues, others), LettersName), others);
        parts.Queues.Use(actors);
        Subscribe(actors.Durable, actors.Temporary);
    }

    private void Subscribe(params IActorRef[] actors)
    {
        foreach (var actor in actors) _metadata.Tell(new MetadataActor.Subscribe(actor));
    }

    private static IActorRef Start(Props props, string name) => Context.Watch(Context.ActorOf(props, name));

    private static ReplicaEnvironment ReplicasOf(BrokerParts parts) => new(
        parts.Options.Id, parts.Replicas, parts.Directories, parts.Disks, parts.Environment.Time, parts.LogOf<ReplicaActor>())
    {
        IsActive = id => parts.Metadata.Current.IsActive(id),
        MaxLag = MaxLagOf(parts),
        Clock = parts.Clock,
        Quotas = parts.Quotas,
        RackOf = ReadsFromNearest(parts) ? broker => RackOf(parts.Metadata.Current, broker) : null,
    };

    /// <summary>Only checks that the key is set, because its only allowed value is Kafka's RackAwareReplicaSelector.</summary>
    private static bool ReadsFromNearest(BrokerParts parts) => BrokerConfigs.ReplicaSelectorClass.Of(parts.Options.Settings) is not null;

    private static string? RackOf(MetadataImage image, BrokerId broker) =>
        image.Brokers.TryGetValue(broker, out var known) && known.IsActive ? known.Rack : null;

    private static TimeSpan MaxLagOf(BrokerParts parts) => BrokerConfigs.ReplicaLagTimeMax.Of(parts.Options.Settings);

    private static Props AlterPartitionOf(BrokerParts parts) => AlterPartitionManager.Props(
        parts.Options.Id, MaxLagOf(parts), parts.Replicas, parts.LogOf<AlterPartitionManager>());

    /// <summary>The limit is longer than a session, so that the controller fences a broker that is dead.</summary>
    private static Props SilentFollowersOf(BrokerParts parts, IActorRef offline) => SilentFollowers.Props(
        parts.Options.Id, parts.Options.Cluster.SessionTimeout + BrokerConfigs.ReplicaFetchWaitMax.Of(parts.Options.Settings),
        parts.Replicas, offline, parts.LogOf<SilentFollowers>());

    private static Props DiskWatcherOf(BrokerParts parts, IActorRef offline) => DiskWatcher.Props(new DiskWatcherParts(
        parts.Options.Id, BrokerConfigs.LogStallThreshold.Of(parts.Options.Settings), parts.Directories, parts.Disks,
        parts.Environment.Files, parts.Metadata, offline, parts.LogOf<DiskWatcher>()));

    private static FetcherEnvironment FetchingOf(BrokerParts parts)
    {
        var options = FetchOptions.From(parts.Options.Settings, parts.Options.InterBroker);
        return new FetcherEnvironment(
            parts.Options.Id, options, parts.Environment.FetchSources(options, parts.Environment.Time), parts.Environment.Time,
            parts.LogOf<ReplicaFetcher>())
        {
            Quotas = parts.Quotas,
        };
    }

    private static Props RepairerOf(BrokerParts parts)
    {
        var options = FetchOptions.From(parts.Options.Settings, parts.Options.InterBroker);
        return LogRepairer.Props(new RepairEnvironment(
            parts.Options.Id, parts.Options.Settings, parts.Directories, parts.Environment.Files, parts.Disks, parts.Replicas,
            parts.Metadata, parts.Environment.FetchSources(options, parts.Environment.Time), options.Others.Listener, parts.Repairs,
            parts.Environment.Time, parts.LogOf<LogRepairer>()));
    }

    private static MetadataParts MetadataPartsOf(BrokerParts parts, IReplicaRegion region) => new(
        parts.Options.Id, parts.Incarnation, parts.Options.Settings, parts.Metadata, parts.Replicas, region,
        parts.Directories.RenameStrays, parts.LogOf<MetadataActor>());

    private FollowerParts FollowerPartsOf(BrokerParts parts, IActorRef controller)
    {
        var system = Context.System;
        return new FollowerParts(
            parts.Options.Id, parts.Incarnation, controller, _metadata, parts.Options.Cluster.HeartbeatInterval,
            image => parts.FirstImage.Set(image),
            // If the other process is alive, the next registration is refused, and this process exits with the reason.
            other => ControllerStart.Rejoin(
                parts,
                $"the metadata have another registration, at {string.Join(", ", other.Endpoints.Select(e => $"{e.Host}:{e.Port}"))}"),
            parts.LogOf<MetadataFollower>())
        {
            Lease = parts.Metadata.Lease,
            Clock = parts.Clock,
            Time = parts.Environment.Time,
            Voters = [.. parts.Options.Cluster.Voters.Select(v => v.Id)],
            Unregistered = () => ControllerStart.Rejoin(parts, "it was unregistered while it was away"),
            Refused = why => parts.StartFailed.Set(new BrokerConfigException([$"broker.id = {parts.Options.Id}: {why}"])),
            LeaseEnded = () =>
            {
                foreach (var replica in parts.Replicas.All) replica.Actor.Tell(Replica.EndDelayedRequests.Instance, ActorRefs.NoSender);
            },
            Others = () => parts.Nodes.Others(system, $"/user/broker/{FollowerName}"),
        };
    }

    /// <summary>No voters are stored if the journal's folder may be in a failed directory: a new folder would hide that loss.</summary>
    private static Props VotersFileOf(BrokerParts parts)
    {
        var (files, directories) = (parts.Environment.Files, parts.Directories);
        var folder = ControllerStorage.FolderIn(files, directories);
        return VotersFile.Props(
            parts.Voters, files.MakePrivate(Path.Combine(folder, VotersFile.FileName)),
            ControllerStorage.MayBeLost(files, folder, directories) ? null : folder, parts.LogOf<VotersFile>());
    }

    private static Props TransactionsOf(BrokerParts parts)
    {
        var settings = parts.Options.Settings;
        return TransactionCoordinators.Props(
            new TransactionsEnvironment(
                parts.Options.Id,
                new(BrokerConfigs.TransactionMaxTimeout.Of(settings), BrokerConfigs.TransactionalIdExpiration.Of(settings)),
                BrokerConfigs.OffsetsCommitTimeout.Of(settings), BrokerConfigs.TransactionStateLogLoadBufferSize.Of(settings),
                BrokerConfigs.TransactionAbortTimedOutTransactionCleanupInterval.Of(settings), parts.Metadata, parts.Appender,
                BrokersOf(parts, TransactionsName),
                parts.Environment.Time, parts.LogOf<TransactionCoordinators>()),
            parts.Replicas, parts.Transactions, parts.Markers);
    }

    private static SharesEnvironment SharesOf(BrokerParts parts) => new(
        parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.Metadata, parts.Appender, BrokersOf(parts, SharesName),
        parts.DeadLetters, parts.Environment.Time, parts.LogOf<ShareCoordinators>());

    /// <summary>Returns a lookup of the child with this name on any broker. It gives null if the broker's node is not known.</summary>
    private static Func<BrokerId, ICanTell?> BrokersOf(BrokerParts parts, string name)
    {
        var (system, self) = (Context.System, Context.Self);
        return broker => broker == parts.Options.Id ? system.ActorSelection(self.Path / name)
            : parts.Nodes.Find(system, broker, $"/user/broker/{name}");
    }

    private static Props ScheduledOf(BrokerParts parts) => ScheduledRecords.Props(new SchedulingEnvironment(
        parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.Appender, parts.Waiting, parts.Environment.Time,
        parts.LogOf<ScheduledRecords>()));

    private static Props ExchangesOf(BrokerParts parts) => ExchangeForwarders.Props(new ExchangesEnvironment(
        parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.Appender, BrokersOf(parts, CallsName), parts.Exchanges,
        parts.Queues, parts.Environment.Time, parts.LogOf<ExchangeForwarder>()));

    private static Props SinksOf(BrokerParts parts) => SinkRunner.Props(new SinksEnvironment(
        parts.Options.Id, parts.Options.Settings, parts.Replicas, parts.DeadLetters, BrokersOf(parts, CallsName), parts.Sinks,
        parts.Environment.SinkFiles, parts.Environment.NewId, parts.Environment.Time, parts.Environment.ClientTime,
        parts.LogOf<SinkRunner>()));

    private static Props GroupsOf(BrokerParts parts) => GroupCoordinators.Props(
        parts.Options.Id,
        GroupsEnvironment.From(
            parts.Options, parts.Metadata, parts.Appender, parts.Environment.Time, parts.LogOf<GroupCoordinators>()),
        parts.Replicas, parts.Coordinators);
}

/// <summary>The broker stops itself, and its log says why.</summary>
internal sealed class BrokerFailedReason : CoordinatedShutdown.Reason
{
    public static readonly BrokerFailedReason Instance = new();

    public override int ExitCode => 1;
}

/// <summary>What the broker's actors and its Kafka handlers share.</summary>
/// <param name="Coordinators">The coordinators of groups.</param>
internal sealed record BrokerParts(
    BrokerOptions Options, BrokerEnvironment Environment, DataDirectories Directories,
    MetadataCache Metadata, LocalReplicas Replicas, LocalCoordinators Coordinators, BrokerSystem System)
{
    public ILogger LogOf<T>() => Environment.Logging.CreateLogger<T>();

    public DiskQueues Disks { get; } = new(
        System.ActorSystem.Dispatchers.Lookup(ReplicaDispatchers.Log), Options.Logs.ThreadsPerDirectory, Environment.ClientTime);

    /// <summary>The full paths of the data directories that have stalled, except those that have failed since.</summary>
    public IEnumerable<string> StalledDirectories =>
        Directories.Healthy.Where(d => Disks.Of(d.Path).State == DiskState.Stalled).Select(d => Path.GetFullPath(d.Path));

    /// <summary>The voters that this broker knows. A broker without a cluster is its only voter.</summary>
    public KnownVoters Voters { get; } = new(
        Options.Id, Options.Cluster.IsClustered ? Options.Cluster.Voters : [VoterAddress.Unknown(Options.Id)]);

    /// <summary>The limits for throttled replicas.</summary>
    public ReplicationQuotas Quotas { get; } = new(Options.Id, Options.Settings);

    public ClientQuotas ClientQuotas { get; } = new(Metadata, Environment.ClientTime);

    /// <summary>The coordinators of transactions.</summary>
    public LocalCoordinators Transactions { get; } = new(TopicImage.TransactionState);

    /// <summary>The actors of share groups.</summary>
    public LocalShares Shares { get; } = new(Replicas.Lease);

    /// <summary>The way to all queues. The host sets it before it starts the guardian, because it needs the controller.</summary>
    public LocalQueues Queues { get; set; } = null!;

    public ExchangeCounts Exchanges { get; } = new();

    public SinkMetrics Sinks { get; } = new();

    public DeadLetterMetrics DeadLetterMetrics { get; } = new();

    public DeadLetterEnvironment DeadLetters => new(
        Options.Id, Options.Settings, Metadata, Appender, DeadLetterMetrics, Environment.Time, Environment.ClientTime,
        LogOf<DeadLetterWriter>());

    public RepairMetrics Repairs { get; } = new();

    /// <summary>Ends transactions in the partitions of this broker.</summary>
    public TransactionMarkers Markers => new(Replicas, Appender, Coordinators, Environment.Time, Environment.Pool);

    /// <summary>The one way into the logs.</summary>
    public LogAppender Appender { get; } = new(
        Options.Id, Replicas, new(BrokerConfigs.ScheduledRecordsMax.Of(Options.Settings)), Environment.Time,
        Environment.Logging.CreateLogger<LogAppender>());

    public ClusterClock Clock => Metadata.Clock;

    public WaitingRecords Waiting => Appender.Waiting;

    /// <summary>Identifies this process among all that had the broker's id.</summary>
    public UInt128 Incarnation { get; } = Environment.NewId();

    /// <summary>Completes with the first image from a controller.</summary>
    public Promise<MetadataImage> FirstImage { get; } = new(Environment.Pool);

    public BrokerNodes Nodes { get; } = new();

    /// <summary>Completes when the broker stops in order to join the cluster again, with a new actor system.</summary>
    public Promise<Done> Rejoins { get; } = new(Environment.Pool);

    /// <summary>Completes if the controller refuses this release, or its journal can't be read. Then the start fails.</summary>
    public Promise<Exception> StartFailed { get; } = new(Environment.Pool);
}
