using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Gateway;
using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Hosting.Options;

/// <summary>The checked configuration of a broker. <see cref="Settings"/> has the values of all keys.</summary>
/// <param name="Config">The settings of the actor system.</param>
/// <param name="Warnings">Names keys without effect and ports without a login, for the log.</param>
public sealed record BrokerOptions(
    BrokerId Id,
    string? Rack,
    ImmutableArray<ListenerOptions> Listeners,
    LogOptions Logs,
    TopicOptions Topics,
    SocketOptions Sockets,
    GroupOptions Groups,
    TransactionOptions Transactions,
    ClusterOptions Cluster,
    BrokerSettings Settings,
    Config Config,
    ImmutableArray<string> Warnings)
{
    /// <summary>TLS and login of the HTTP server. Its address is not in it.</summary>
    public ListenerOptions Http { get; private init; } = new("HTTP", "", 0, null);

    /// <summary><c>process.roles=controller</c>: the node has no listener for clients, and no replicas.</summary>
    public bool IsOnlyController => Listeners.IsEmpty;

    public InterBrokerOptions InterBroker { get; private init; } = new("", null, false, null);

    /// <summary>The subscriptions and fetches that all programs with Akka.Remote may have at a time.</summary>
    internal int MaxGatewayReaders { get; private init; }

    /// <summary>Loads a configuration. Single keys override variables, these override the file, and the file overrides the defaults of
    /// reference.conf.</summary>
    /// <param name="file">HOCON, or a Kafka server.properties; may be null.</param>
    /// <param name="keys">Single keys, as of <c>--set</c>. The value null sets the default.</param>
    /// <param name="variables">Environment variables, of which those of Kafka's images count, such as <c>KAFKA_NUM_PARTITIONS</c>.</param>
    /// <exception cref="BrokerConfigException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string? file = null, IEnumerable<KeyValuePair<string, string?>>? keys = null, IReadOnlyDictionary<string,
        string>? variables = null) =>
        new OptionsLoader().Load(file, keys ?? [], variables ?? ImmutableDictionary<string, string>.Empty);

    internal static BrokerOptions From(
        BrokerSettings settings, Config config, ImmutableArray<string> warnings, Action<string, string> problem) => new BrokerOptions(
        Id: new BrokerId(settings.Int("broker.id")),
        Rack: settings["broker.rack"],
        Listeners: ListenerOptions.From(settings, problem),
        Logs: LogOptions.From(settings, problem),
        Topics: TopicOptions.From(settings),
        Sockets: SocketOptions.From(settings),
        Groups: GroupOptions.From(settings, problem),
        Transactions: TransactionOptions.From(settings),
        Cluster: ClusterOptions.From(settings, config, problem),
        settings,
        config,
        warnings)
        {
            Http = ListenerOptions.OfHttp(settings, problem),
            MaxGatewayReaders = MaxGatewayReadersOf(config, problem),
        }.WithInterBroker(problem).WithCheckedPorts(problem);

    private static int MaxGatewayReadersOf(Config config, Action<string, string> problem)
    {
        if (!int.TryParse(config.GetString(ReaderSlots.Key), CultureInfo.InvariantCulture, out var limit) || limit < 1)
            problem(ReaderSlots.Key, "must be a whole number from 1 on.");
        return limit;
    }

    /// <summary>Kafka's file for a single broker names that broker as the only voter, and needs no login at others.</summary>
    private BrokerOptions WithInterBroker(Action<string, string> problem) => this with
    {
        InterBroker = InterBrokerOptions.From(
            Listeners, Settings, Cluster.IsClustered
                && !(Settings["process.roles"] is not null && Cluster.Voters is [var only] && only.Id == Id),
            problem),
    };

    private BrokerOptions WithCheckedPorts(Action<string, string> problem) =>
        this with { Warnings = [.. Warnings, .. OpenPorts.Check(this, problem)] };
}

/// <summary>The data directories and the background work on all logs. <see cref="TopicSettings"/> has the configs that a topic can
/// override.</summary>
/// <param name="MaintenanceInterval">One pass over all logs applies retention, flushes, and expires producers. It has the shortest of
/// the three intervals.</param>
/// <param name="DeleteDelay">How long the folders of deleted partitions stay on disk at least.</param>
public sealed record LogOptions(
    ImmutableArray<string> Directories,
    TimeSpan RetentionCheckInterval,
    TimeSpan RecoveryPointInterval,
    TimeSpan StartOffsetInterval,
    TimeSpan HighWatermarkInterval,
    TimeSpan MaintenanceInterval,
    TimeSpan DeleteDelay,
    int RecoveryThreadsPerDirectory)
{
    /// <summary>Null: logs are not compacted.</summary>
    public CleanerOptions? Cleaner { get; init; }

    private const int MinDiskThreads = 4;

    private static readonly string[] MaintenanceKeys =
        ["log.retention.check.interval.ms", "log.flush.scheduler.interval.ms", "producer.id.expiration.check.interval.ms"];

    /// <summary>Threads for one data directory.</summary>
    internal int ThreadsPerDirectory => Math.Max(MinDiskThreads / Directories.Length, RecoveryThreadsPerDirectory);

    /// <summary>Threads for all data directories, for partitions that have no directory yet, and one for actors.</summary>
    internal int DiskThreads => ((Directories.Length > 1 ? Directories.Length + 1 : 1) * ThreadsPerDirectory) + 1;

    internal static LogOptions From(BrokerSettings settings, Action<string, string> problem)
    {
        var key = settings["log.dirs"] is null ? "log.dir" : "log.dirs";
        var directories = ConfigRule.Elements(settings[key] ?? "");
        if (directories.Length == 0) problem(key, "names no directory.");
        if (directories.Select(Path.GetFullPath).Distinct().Count() < directories.Length)
            problem(key, "names a directory twice.");
        return new LogOptions(
            [.. directories],
            RetentionCheckInterval: settings.Time("log.retention.check.interval.ms"),
            RecoveryPointInterval: settings.Time("log.flush.offset.checkpoint.interval.ms"),
            StartOffsetInterval: settings.Time("log.flush.start.offset.checkpoint.interval.ms"),
            HighWatermarkInterval: settings.Time("replica.high.watermark.checkpoint.interval.ms"),
            MaintenanceInterval: TimeSpan.FromMilliseconds(Math.Min(MaintenanceKeys.Min(settings.Long), int.MaxValue)),
            DeleteDelay: TimeSpan.FromMilliseconds(Math.Clamp(settings.Long("log.segment.delete.delay.ms"), 1000, int.MaxValue)),
            RecoveryThreadsPerDirectory: settings.Int("num.recovery.threads.per.data.dir"))
        {
            Cleaner = settings.Bool("log.cleaner.enable") ? CleanerOptions.From(settings, directories.Length) : null,
        };
    }
}

/// <summary>The compaction of logs.</summary>
/// <param name="Backoff">Time between two searches for logs to compact.</param>
/// <param name="KeyBytes">Memory for the keys of one log.</param>
/// <param name="BytesPerSecond">Read and written, in all data directories; <see cref="long.MaxValue"/>: no limit.</param>
public sealed record CleanerOptions(TimeSpan Backoff, long KeyBytes, long BytesPerSecond)
{
    internal static CleanerOptions From(BrokerSettings settings, int directories) => new(
        Backoff: settings.Time("log.cleaner.backoff.ms"),
        KeyBytes: settings.Long("log.cleaner.dedupe.buffer.size") / Math.Max(directories, 1),
        BytesPerSecond: settings["log.cleaner.io.max.bytes.per.second"] is { } rate
            ? (long)Math.Min(double.Parse(rate, CultureInfo.InvariantCulture), long.MaxValue)
            : long.MaxValue);
}

public sealed record TopicOptions(bool AutoCreate, int Partitions, int ReplicationFactor, bool DeleteEnabled)
{
    internal static TopicOptions From(BrokerSettings settings) => new(
        AutoCreate: settings.Bool("auto.create.topics.enable"),
        Partitions: settings.Int("num.partitions"),
        ReplicationFactor: settings.Int("default.replication.factor"),
        DeleteEnabled: settings.Bool("delete.topic.enable"));
}

/// <summary>The configs of connections that do not change while the broker runs.</summary>
/// <param name="SendBufferBytes">Null: the operating system's default, as for <paramref name="ReceiveBufferBytes"/>.</param>
/// <param name="QueuedRequestBytes"><c>queued.max.request.bytes</c>: large requests in memory, of all connections of one listener;
/// null: no limit.</param>
/// <param name="PipelinedRequests"><c>pipelined.max.requests</c>: unanswered Produce requests of a connection; a power of two.</param>
/// <param name="PipelinedBytes"><c>pipelined.max.request.bytes</c>: bytes of these requests. A single request may be larger.</param>
public sealed record SocketOptions(
    int RequestMaxBytes, int? SendBufferBytes, int? ReceiveBufferBytes, int Backlog, TimeSpan MaxIdle,
    long? QueuedRequestBytes, int PipelinedRequests, int PipelinedBytes, int FetchMaxBytes, int FetchSessions)
{
    /// <summary><c>authentication.timeout.ms</c>.</summary>
    public TimeSpan AuthenticationTimeout { get; init; } = TimeSpan.FromSeconds(10);

    internal static SocketOptions From(BrokerSettings settings) => new(
        RequestMaxBytes: settings.Int("socket.request.max.bytes"),
        SendBufferBytes: settings.Int("socket.send.buffer.bytes") is var send && send > 0 ? send : null,
        ReceiveBufferBytes: settings.Int("socket.receive.buffer.bytes") is var receive && receive > 0 ? receive : null,
        Backlog: settings.Int("socket.listen.backlog.size"),
        MaxIdle: settings.Time("connections.max.idle.ms"),
        QueuedRequestBytes: settings.Long("queued.max.request.bytes") is var queued && queued > 0 ? queued : null,
        PipelinedRequests: (int)BitOperations.RoundUpToPowerOf2((uint)settings.Int("pipelined.max.requests")),
        PipelinedBytes: settings.Int("pipelined.max.request.bytes"),
        FetchMaxBytes: settings.Int("fetch.max.bytes"),
        FetchSessions: settings.Int("max.incremental.fetch.session.cache.slots"))
    {
        AuthenticationTimeout = settings.Time("authentication.timeout.ms"),
    };
}

/// <param name="Defaults">For groups without configs of their own.</param>
/// <param name="ConsumerMaxSize">Members of a group with the consumer protocol (KIP-848).</param>
/// <param name="ConsumerAssignors">Names of the assignors of these groups. The first one is the default.</param>
public sealed record GroupOptions(
    GroupConfigValues Defaults, int ConsumerMaxSize, ImmutableArray<string> ConsumerAssignors, GroupMigration Migration,
    TimeSpan InitialRebalanceDelay, TimeSpan MinSessionTimeout, TimeSpan MaxSessionTimeout, int MaxSize,
    int OffsetsPartitions, int OffsetsReplicationFactor, int OffsetsSegmentBytes, TimeSpan OffsetsRetention,
    TimeSpan OffsetsRetentionCheckInterval,
    int OffsetMetadataMaxBytes, int LoadBufferBytes, TimeSpan CommitTimeout)
{
    /// <summary>Null: each client may subscribe to all topics.</summary>
    public AclPolicy? Acls { get; private init; }

    internal static GroupOptions From(BrokerSettings settings, Action<string, string> problem)
    {
        if (settings.Int("group.min.session.timeout.ms") > settings.Int("group.max.session.timeout.ms"))
            problem("group.min.session.timeout.ms", "must not be larger than group.max.session.timeout.ms.");
        var defaults = GroupConfigValues.OfBroker(settings);
        if (defaults.ProblemWith(settings) is var (key, why)) problem("group." + key, why);
        return new GroupOptions(
            defaults,
            ConsumerMaxSize: settings.Int("group.consumer.max.size"),
            ConsumerAssignors: [.. ConfigRule.Elements(settings.Text("group.consumer.assignors")).Select(NameOfAssignor).Distinct()],
            Migration: Enum.Parse<GroupMigration>(settings.Text("group.consumer.migration.policy"), ignoreCase: true),
            InitialRebalanceDelay: settings.Time("group.initial.rebalance.delay.ms"),
            MinSessionTimeout: settings.Time("group.min.session.timeout.ms"),
            MaxSessionTimeout: settings.Time("group.max.session.timeout.ms"),
            MaxSize: settings.Int("group.max.size"),
            OffsetsPartitions: settings.Int("offsets.topic.num.partitions"),
            OffsetsReplicationFactor: settings.Int("offsets.topic.replication.factor"),
            OffsetsSegmentBytes: settings.Int("offsets.topic.segment.bytes"),
            OffsetsRetention: settings.Time("offsets.retention.minutes"),
            OffsetsRetentionCheckInterval: settings.Time("offsets.retention.check.interval.ms"),
            OffsetMetadataMaxBytes: settings.Int("offset.metadata.max.bytes"),
            LoadBufferBytes: settings.Int("offsets.load.buffer.size"),
            CommitTimeout: settings.Time("offsets.commit.timeout.ms"))
        {
            Acls = AclPolicy.From(settings),
        };
    }

    /// <summary>Converts Kafka's <c>org.apache.kafka.coordinator.group.assignor.RangeAssignor</c> to <c>range</c>.</summary>
    private static string NameOfAssignor(string element) =>
        element[(element.LastIndexOf('.') + 1)..].Replace("Assignor", "").ToLowerInvariant();
}

/// <summary><c>group.consumer.migration.policy</c>: the changes of protocol that a group with members may make.</summary>
[Flags]
public enum GroupMigration
{
    Disabled = 0,

    /// <summary>From the classic to the consumer protocol.</summary>
    Upgrade = 1,

    /// <summary>From the consumer to the classic protocol.</summary>
    Downgrade = 2,
    Bidirectional = Upgrade | Downgrade,
}

/// <summary>Transactions, and the topic <c>__transaction_state</c>.</summary>
public sealed record TransactionOptions(
    int Partitions, int ReplicationFactor, int MinInSync, int SegmentBytes, int LoadBufferBytes, TimeSpan MaxTimeout, TimeSpan IdExpiration,
    TimeSpan TimeoutCheckInterval)
{
    internal static TransactionOptions From(BrokerSettings settings) => new(
        Partitions: settings.Int("transaction.state.log.num.partitions"),
        ReplicationFactor: settings.Int("transaction.state.log.replication.factor"),
        MinInSync: settings.Int("transaction.state.log.min.isr"),
        SegmentBytes: settings.Int("transaction.state.log.segment.bytes"),
        LoadBufferBytes: settings.Int("transaction.state.log.load.buffer.size"),
        MaxTimeout: settings.Time("transaction.max.timeout.ms"),
        IdExpiration: settings.Time("transactional.id.expiration.ms"),
        TimeoutCheckInterval: settings.Time("transaction.abort.timed.out.transaction.cleanup.interval.ms"));
}
