namespace ActorBroker.Protocol.Configs;

/// <summary>Keys of Kafka's server.properties that ActorBroker does not use. Keys that only tune Kafka's implementation are accepted with a
/// warning, so that Kafka's files work unchanged. Keys of security features are refused, because the user would rely on missing
/// protection.</summary>
internal static class ForeignKeys
{
    private const string ListenerPrefix = "listener.name.";

    private static readonly (string Prefix, string Why)[] Ignored =
    [
        ("zookeeper.", "ActorBroker does not use ZooKeeper"),
        ("controller.", "ActorBroker has no equivalent controller setting"),
        ("sasl.mechanism.controller.protocol", "brokers authenticate to the controller with certificates"),
        ("metadata.log.", "Kafka's metadata log settings do not apply to the controller journal"),
        ("metadata.max.", "Kafka's metadata log settings do not apply to the controller journal"),
        ("transaction.partition.verification.enable", "leaders always verify transactions"),
        ("transaction.remove.expired.", "see transaction.abort.timed.out.transaction.cleanup.interval.ms"),
        ("transaction.two.phase.commit.enable", "two-phase commit is not supported"),
        ("num.network.threads", "connections are served by the runtime's thread pool"),
        ("num.io.threads", "actors run on the runtime's thread pool"),
        ("background.threads", "actors run on the runtime's thread pool"),
        ("num.replica.", "a broker moves one log at a time between its directories"),
        ("replica.", "ActorBroker has no equivalent replication setting"),
        ("inter.broker.", "brokers always use the latest protocol version with each other"),
        ("initial.broker.", "broker registration does not use it"),
        ("log.cleaner.", "ActorBroker has no equivalent log cleaner setting"),
        ("log.initial.task.delay.ms", "recovery starts immediately"),
        ("log.dir.failure.timeout.ms", "a failed data directory is taken offline immediately"),
        ("log.message.format.version", "batches always use message format 2"),
        ("log.message.downconversion.enable", "batches are never converted"),
        ("log.message.timestamp.difference.max.ms", "replaced by log.message.timestamp.before.max.ms and after.max.ms"),
        ("group.coordinator.", "the coordinator does not use time-based batching"),
        ("group.consumer.", "ActorBroker has no equivalent consumer group setting"),
        ("group.share.", "ActorBroker has no equivalent share group setting"),
        ("share.coordinator.", "ActorBroker has no equivalent share group setting"),
        ("offsets.topic.compression.codec", "offsets are stored uncompressed"),
        ("queued.max.requests", "large requests are bounded by queued.max.request.bytes, and small ones by per-connection limits"),
        ("request.timeout.ms", "see replica.socket.timeout.ms"),
        ("connection", "ActorBroker has no equivalent limit"),
        ("max.connection", "ActorBroker has no equivalent limit"),
        ("fetch.purgatory.", "waiting requests are parked in their partition's actor"),
        ("producer.purgatory.", "waiting requests are parked in their partition's actor"),
        ("delete.records.purgatory.", "waiting requests are parked in their partition's actor"),
        ("metric", "Kafka metrics reporters are not used"),
        ("kafka.metrics.", "Kafka metrics reporters are not used"),
        ("auto.include.jmx.reporter", "Kafka metrics reporters are not used"),
        ("telemetry.", "client telemetry is not collected"),
        ("quota.", "quota windows always use Kafka's default length"),
        ("remote.log.", "remote storage is not supported"),
        ("ssl.keystore.type", "the type is detected from the file contents"),
        ("ssl.truststore.type", "the type is detected from the file contents"),
        ("ssl.keymanager.algorithm", "the TLS implementation is not configurable"),
        ("ssl.trustmanager.algorithm", "the TLS implementation is not configurable"),
        ("ssl.protocol", "see ssl.enabled.protocols"),
        ("ssl.provider", "the TLS implementation is not configurable"),
        ("ssl.secure.random.implementation", "the TLS implementation is not configurable"),
        ("ssl.allow.", "certificates may change while the broker runs"),
        ("unstable.", "unstable Kafka features are not supported"),
    ];

    private static readonly (string Prefix, string Why)[] Refused =
    [
        ("ssl.", "a TLS option"), ("sasl.", "an authentication option"), ("security.", "a security option"),
        ("authorizer.", "authorization"),
        ("principal.builder.", "authorization"), ("password.encoder.", "encrypted passwords"),
        ("delegation.token.", "delegation tokens"), ("create.topic.policy.", "policies"),
        ("alter.config.policy.", "policies"),
    ];

    /// <summary>The reason why the key has no effect; null if it is not a key that is ignored.</summary>
    public static string? WhyIgnored(string key) => Find(Ignored, WithoutListener(key));

    /// <summary>The missing feature that the key configures; null if the key is not refused.</summary>
    public static string? WhyRefused(string key) => Find(Refused, WithoutListener(key));

    /// <summary>Removes <c>listener.name.NAME.</c> from the key of a single listener.</summary>
    private static string WithoutListener(string key) =>
        key.StartsWith(ListenerPrefix, StringComparison.Ordinal) && key.IndexOf('.', ListenerPrefix.Length) is > 0 and var end
            ? key[(end + 1)..]
            : key;

    private static string? Find((string Prefix, string Why)[] table, string key)
    {
        foreach (var (prefix, why) in table)
            if (key.StartsWith(prefix, StringComparison.Ordinal)) return why;
        return null;
    }
}
