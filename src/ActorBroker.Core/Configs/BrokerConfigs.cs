using System.Collections.Frozen;
using System.Collections.Immutable;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Configs.ConfigRule;
using static ActorBroker.Protocol.Kafka.ConfigType;

namespace ActorBroker.Core.Configs;

/// <summary>The configs of brokers, with Kafka's names. Their defaults and documentation are in hocon/reference.conf.</summary>
public static class BrokerConfigs
{
    /// <summary>Start of the configs of a single listener.</summary>
    public const string ListenerPrefix = "listener.name.";

    /// <summary>Start of the names of users in a configuration file. The values are their passwords.</summary>
    public const string UserPrefix = "sasl.users.";

    private static readonly string[] Mechanisms = ["plain.", "scram-sha-256.", "scram-sha-512.", "oauthbearer."];

    private const double MaxInt = int.MaxValue;

    /// <summary>Kafka 4.0 names its assignors by their classes.</summary>
    private const string UniformAssignorClass = "org.apache.kafka.coordinator.group.assignor.UniformAssignor";
    private const string RangeAssignorClass = "org.apache.kafka.coordinator.group.assignor.RangeAssignor";

    /// <summary>Kafka checks the signatures of tokens only with this class.</summary>
    private const string TokenHandlerClass = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";
    private const string OlderTokenHandlerClass =
        "org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler";

    public static readonly ImmutableArray<ConfigKey> All =
    [
        // Identity, addresses and directories.
        new("broker.id", Int, AtLeast(0)),
        new("broker.rack", ConfigType.String, Any),
        new("listeners", List, Any),
        new("advertised.listeners", List, Any),
        new("listener.security.protocol.map", List, Any),
        new("unauthenticated.listeners", List, Any),
        new("controller.listener.names", List, Any),
        new("process.roles", List, ListOf("broker", "controller")),
        new("log.dir", ConfigType.String, Any),
        new("log.dirs", List, Any),

        // The cluster.
        new("auto.leader.rebalance.enable", ConfigType.Boolean, Any),
        new("auto.replica.rebalance.enable", ConfigType.Boolean, Any),
        new("broker.heartbeat.interval.ms", Int, AtLeast(1)),
        new("broker.session.timeout.ms", Int, AtLeast(0)),
        new("cluster.id", ConfigType.String, Any),
        new("controlled.shutdown.enable", ConfigType.Boolean, Any),
        new("controlled.shutdown.max.retries", Int, AtLeast(0)),
        new("controlled.shutdown.retry.backoff.ms", Long, AtLeast(1)),
        new("controller.quorum.bootstrap.servers", List, Any),
        new("controller.quorum.election.timeout.ms", Int, AtLeast(1)),
        new("controller.quorum.fetch.max.bytes", Int, AtLeast(1)),
        new("controller.quorum.fetch.snapshot.max.bytes", Int, AtLeast(1)),
        new("controller.quorum.request.timeout.ms", Int, AtLeast(1)),
        new("controller.quorum.voters", List, Any),
        new("controller.retry.ms", Int, AtLeast(1)),
        new("leader.imbalance.check.interval.seconds", Long, AtLeast(1)),
        new("leader.imbalance.per.broker.percentage", Int, Between(0, 100)),

        // Topics.
        new("auto.create.topics.enable", ConfigType.Boolean, Any),
        new("default.replication.factor", Short, AtLeast(1)),
        new("delete.topic.enable", ConfigType.Boolean, Any),
        new("num.partitions", Int, AtLeast(1)),
        new("min.insync.replicas", Int, AtLeast(1), IsDynamic: true),
        new("unclean.leader.election.enable", ConfigType.Boolean, Any, IsDynamic: true),

        // Defaults of the topics' configs.
        new("compression.gzip.level", Int, Between(-1, 9), IsDynamic: true),
        new("compression.lz4.level", Int, Between(1, 17), IsDynamic: true),
        new(
            "compression.type", ConfigType.String, OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
            IsDynamic: true),
        new("compression.zstd.level", Int, Between(-131072, 22), IsDynamic: true),
        new("log.cleaner.delete.retention.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.cleaner.max.compaction.lag.ms", Long, AtLeast(1), IsDynamic: true),
        new("log.cleaner.min.cleanable.ratio", ConfigType.Double, Between(0, 1), IsDynamic: true),
        new("log.cleaner.min.compaction.lag.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.cleanup.policy", List, ListOf("delete", "compact"), IsDynamic: true),
        new("log.flush.interval.messages", Long, AtLeast(1), IsDynamic: true),
        new("log.flush.interval.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.index.interval.bytes", Int, AtLeast(0), IsDynamic: true),
        new("log.index.size.max.bytes", Int, AtLeast(4), IsDynamic: true),
        new("log.message.timestamp.after.max.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.message.timestamp.before.max.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.message.timestamp.type", ConfigType.String, OneOf("CreateTime", "LogAppendTime"), IsDynamic: true),
        new("log.preallocate", ConfigType.Boolean, Any, IsDynamic: true),
        new("log.retention.bytes", Long, AtLeast(-1), IsDynamic: true),
        new("log.retention.hours", Int, AtLeast(-1)),
        new("log.retention.minutes", Int, AtLeast(-1)),
        new("log.retention.ms", Long, AtLeast(-1), IsDynamic: true),
        new("log.roll.hours", Int, AtLeast(1)),
        new("log.roll.jitter.hours", Int, AtLeast(0)),
        new("log.roll.jitter.ms", Long, AtLeast(0), IsDynamic: true),
        new("log.roll.ms", Long, AtLeast(1), IsDynamic: true),
        new("log.segment.bytes", Int, AtLeast(14), IsDynamic: true),
        new("log.segment.delete.delay.ms", Long, AtLeast(0), IsDynamic: true),
        new("message.max.bytes", Int, AtLeast(0), IsDynamic: true),

        // Background work on logs.
        new("log.cleaner.backoff.ms", Long, AtLeast(1)),
        new("log.cleaner.dedupe.buffer.size", Long, AtLeast(1024)),
        new("log.cleaner.enable", ConfigType.Boolean, Any),
        new("log.cleaner.io.max.bytes.per.second", ConfigType.Double, AtLeast(1)),
        new("log.flush.offset.checkpoint.interval.ms", Int, AtLeast(1)),
        new("log.flush.scheduler.interval.ms", Long, AtLeast(1)),
        new("log.flush.start.offset.checkpoint.interval.ms", Int, AtLeast(1)),
        new("log.retention.check.interval.ms", Long, AtLeast(1)),
        new("num.recovery.threads.per.data.dir", Int, AtLeast(1)),

        // Connections and requests.
        new("connections.max.idle.ms", Long, AtLeast(1)),
        new("queued.max.request.bytes", Long, AtLeast(-1)),
        new("pipelined.max.requests", Int, Between(1, 4096)),
        new("pipelined.max.request.bytes", Int, AtLeast(1)),
        new("fetch.max.bytes", Int, Between(1024, MaxInt)),
        new("max.incremental.fetch.session.cache.slots", Int, AtLeast(0)),
        new("max.connections", Int, AtLeast(0), IsDynamic: true),
        new("max.connections.per.ip", Int, AtLeast(0), IsDynamic: true),
        new("socket.listen.backlog.size", Int, AtLeast(1)),
        new("socket.receive.buffer.bytes", Int, AtLeast(-1)),
        new("socket.request.max.bytes", Int, AtLeast(1)),
        new("socket.send.buffer.bytes", Int, AtLeast(-1)),

        // Rights of clients.
        new(
            "authorizer.class.name", ConfigType.String,
            OneOf("acls", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "kafka.security.authorizer.AclAuthorizer")),
        new("super.users", ConfigType.String, Any),
        new("allow.everyone.if.no.acl.found", ConfigType.Boolean, Any),

        // Authentication. A listener can have its own value, see Find.
        new("authentication.timeout.ms", Int, AtLeast(1)),
        new("connection.failed.authentication.delay.ms", Int, AtLeast(0)),
        new("connections.max.reauth.ms", Long, AtLeast(0)),
        new("sasl.enabled.mechanisms", List, ListOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER")),
        new("sasl.inter.broker.username", ConfigType.String, Any),
        new("sasl.jaas.config", Password, Any),
        new("sasl.mechanism.inter.broker.protocol", ConfigType.String, OneOf("PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512")),
        new("sasl.oauthbearer.clock.skew.seconds", Int, AtLeast(0)),
        new("sasl.oauthbearer.expected.audience", List, Any),
        new("sasl.oauthbearer.expected.issuer", ConfigType.String, Any),
        new("sasl.oauthbearer.jwks.endpoint.refresh.ms", Long, AtLeast(1)),
        new("sasl.oauthbearer.jwks.endpoint.url", ConfigType.String, Any),
        new("sasl.oauthbearer.sub.claim.name", ConfigType.String, Any),
        new("sasl.server.callback.handler.class", ConfigType.String, OneOf(TokenHandlerClass, OlderTokenHandlerClass)),
        new("sasl.server.max.receive.size", Int, AtLeast(1)),

        // TLS.
        new("ssl.client.auth", ConfigType.String, OneOf("none", "requested", "required")),
        new("ssl.enabled.protocols", List, ListOf("TLSv1.2", "TLSv1.3")),
        new("ssl.endpoint.identification.algorithm", ConfigType.String, Any),
        new("ssl.key.password", Password, Any),
        new("ssl.keystore.certificate.chain", Password, Any),
        new("ssl.keystore.key", Password, Any),
        new("ssl.keystore.location", ConfigType.String, Any),
        new("ssl.keystore.password", Password, Any),
        new("ssl.principal.mapping.rules", ConfigType.String, Any),
        new("ssl.truststore.certificates", Password, Any),
        new("ssl.truststore.location", ConfigType.String, Any),
        new("ssl.truststore.password", Password, Any),

        // Replication.
        new("follower.replication.throttled.rate", Long, AtLeast(0), IsDynamic: true),
        new("inter.broker.listener.name", ConfigType.String, Any),
        new("leader.replication.throttled.rate", Long, AtLeast(0), IsDynamic: true),
        new("security.inter.broker.protocol", ConfigType.String, OneOf("PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL")),
        new("num.replica.fetchers", Int, AtLeast(1), IsDynamic: true),
        new("replica.alter.log.dirs.io.max.bytes.per.second", Long, AtLeast(0), IsDynamic: true),
        new("replica.fetch.backoff.ms", Int, AtLeast(0)),
        new("replica.fetch.max.bytes", Int, AtLeast(0)),
        new("replica.fetch.min.bytes", Int, AtLeast(1)),
        new("replica.fetch.response.max.bytes", Int, AtLeast(0)),
        new("replica.fetch.wait.max.ms", Int, AtLeast(1)),
        new("replica.high.watermark.checkpoint.interval.ms", Long, AtLeast(1)),
        new("replica.lag.time.max.ms", Long, AtLeast(1)),
        new("replica.rebalance.check.interval.ms", Int, AtLeast(100)),
        new("replica.rebalance.dead.broker.ms", Int, AtLeast(0)),
        new("replica.rebalance.throttled.rate", Long, AtLeast(1)),
        new("replica.selector.class", ConfigType.String, OneOf("org.apache.kafka.common.replica.RackAwareReplicaSelector")),
        new("replica.socket.receive.buffer.bytes", Int, AtLeast(-1)),
        new("replica.socket.timeout.ms", Int, AtLeast(1)),

        // Producers.
        new("producer.id.expiration.check.interval.ms", Int, AtLeast(1)),
        new("producer.id.expiration.ms", Int, AtLeast(1), IsDynamic: true),

        // Transactions.
        new("transaction.abort.timed.out.transaction.cleanup.interval.ms", Int, AtLeast(1)),
        new("transaction.max.timeout.ms", Int, AtLeast(1)),
        new("transaction.state.log.load.buffer.size", Int, AtLeast(1)),
        new("transaction.state.log.min.isr", Int, AtLeast(1)),
        new("transaction.state.log.num.partitions", Int, AtLeast(1)),
        new("transaction.state.log.replication.factor", Short, AtLeast(1)),
        new("transaction.state.log.segment.bytes", Int, AtLeast(1)),
        new("transactional.id.expiration.ms", Int, AtLeast(1)),

        // Delayed records.
        new("scheduled.records.max", Int, AtLeast(1)),

        // Groups.
        new("group.assignment", ConfigType.String, OneOf("broker", "client")),
        new("group.consumer.assignment.interval.ms", Int, AtLeast(0)),
        new(
            "group.consumer.assignors", List,
            ListOf("uniform", "range", "roundrobin", "sticky", UniformAssignorClass, RangeAssignorClass)),
        new("group.consumer.heartbeat.interval.ms", Int, AtLeast(1)),
        new("group.consumer.max.assignment.interval.ms", Int, AtLeast(0)),
        new("group.consumer.max.heartbeat.interval.ms", Int, AtLeast(1)),
        new("group.consumer.max.session.timeout.ms", Int, AtLeast(1)),
        new("group.consumer.max.size", Int, AtLeast(1)),
        new("group.consumer.migration.policy", ConfigType.String, OneOf("bidirectional", "upgrade", "downgrade", "disabled")),
        new("group.consumer.min.assignment.interval.ms", Int, AtLeast(0)),
        new("group.consumer.min.heartbeat.interval.ms", Int, AtLeast(1)),
        new("group.consumer.min.session.timeout.ms", Int, AtLeast(1)),
        new("group.consumer.session.timeout.ms", Int, AtLeast(1)),
        new("group.initial.rebalance.delay.ms", Int, AtLeast(0)),
        new("group.max.session.timeout.ms", Int, AtLeast(1)),
        new("group.max.size", Int, AtLeast(1)),
        new("group.min.session.timeout.ms", Int, AtLeast(1)),
        new("offset.metadata.max.bytes", Int, AtLeast(0)),
        new("offsets.commit.timeout.ms", Int, AtLeast(1)),
        new("offsets.load.buffer.size", Int, AtLeast(1)),
        new("offsets.retention.check.interval.ms", Long, AtLeast(1)),
        new("offsets.retention.minutes", Int, AtLeast(1)),
        new("offsets.topic.num.partitions", Int, AtLeast(1)),
        new("offsets.topic.replication.factor", Short, AtLeast(1)),
        new("offsets.topic.segment.bytes", Int, AtLeast(1)),

        // Share groups.
        new("group.errors.deadletterqueue.copy.record.enable", ConfigType.Boolean, Any),
        new("group.errors.deadletterqueue.topic.name", ConfigType.String, Any),
        new("group.share.auto.offset.reset", ConfigType.String, OffsetReset),
        new("group.share.delivery.count.limit", Int, Between(1, short.MaxValue - 1)),
        new("group.share.heartbeat.interval.ms", Int, AtLeast(1)),
        new("group.share.isolation.level", ConfigType.String, OneOf("read_uncommitted", "read_committed")),
        new("group.share.max.record.lock.duration.ms", Int, AtLeast(1)),
        new("group.share.max.share.sessions", Int, AtLeast(1)),
        new("group.share.max.size", Int, AtLeast(1)),
        new("group.share.min.record.lock.duration.ms", Int, AtLeast(1)),
        new("group.share.partition.max.record.locks", Int, Between(1, 50_000)), // The state must fit into a message between brokers.
        new("group.share.record.lock.duration.ms", Int, AtLeast(1)),
        new("group.share.retry.backoff.max.ms", Int, AtLeast(0)),
        new("group.share.retry.backoff.ms", Int, AtLeast(0)),
        new("group.share.retry.backoff.multiplier", ConfigType.Double, Between(1, 100)),
        new("group.share.session.timeout.ms", Int, AtLeast(1)),
        new("share.coordinator.load.buffer.size", Int, AtLeast(1)),
        new("share.coordinator.state.topic.min.isr", Int, AtLeast(1)),
        new("share.coordinator.state.topic.num.partitions", Int, AtLeast(1)),
        new("share.coordinator.state.topic.replication.factor", Short, AtLeast(1)),
        new("share.coordinator.state.topic.segment.bytes", Int, AtLeast(1)),
        new("share.coordinator.write.timeout.ms", Int, AtLeast(1)),
    ];

    public static readonly FrozenDictionary<string, ConfigKey> ByName = All.ToFrozenDictionary(
        k => k.Name, StringComparer.Ordinal);

    /// <summary>
    /// The config with this name. Its name may also be that of a single listener or mechanism, as in
    /// <c>listener.name.internal.scram-sha-256.sasl.jaas.config</c>, or that of a user, <c>sasl.users.NAME</c>.
    /// </summary>
    public static ConfigKey? Find(string name)
    {
        if (ByName.TryGetValue(name, out var key)) return key;
        if (name.StartsWith(UserPrefix, StringComparison.Ordinal) && name.Length > UserPrefix.Length) return new(name, Password, Any);
        if (!name.StartsWith(ListenerPrefix, StringComparison.Ordinal)) return null;
        var rest = name[(name.IndexOf('.', ListenerPrefix.Length) + 1)..];
        if (Array.Find(Mechanisms, m => rest.StartsWith(m, StringComparison.Ordinal)) is { } mechanism) rest = rest[mechanism.Length..];
        return ByName.TryGetValue(rest, out key) && IsOfListener(rest) ? key with { Name = name } : null;
    }

    private static bool IsOfListener(string key) =>
        key.StartsWith("sasl.", StringComparison.Ordinal) || key.StartsWith("ssl.", StringComparison.Ordinal) || key is "connections.max.reauth.ms";

    /// <summary>A config of Kafka that has no effect here. It is stored and listed, because Kafka's tools expect that.</summary>
    public static ConfigKey Unused(string name)
    {
        var type = IsSecret(name) ? Password : ConfigType.String;
        return new ConfigKey(name, type, Any, IsDynamic: true);
    }

    /// <summary>May the value of an unknown config be a secret? Then no message may contain it.</summary>
    public static bool IsSecret(string name) =>
        name.Contains("password", StringComparison.OrdinalIgnoreCase) || name.Contains("jaas", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("sasl.", StringComparison.Ordinal) || name.StartsWith("ssl.", StringComparison.Ordinal);
}
