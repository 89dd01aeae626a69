namespace ActorBroker.Protocol.Configs;

/// <summary>Keys of Kafka's server.properties that ActorBroker does not use. Keys that only tune Kafka's implementation are accepted with a
/// warning, so that Kafka's files work unchanged. Keys of security features are refused, because the user would rely on missing
/// protection.</summary>
internal static class ForeignKeys
{
    private const string ListenerPrefix = "listener.name.";

    private static readonly (string Prefix, string Why)[] Ignored =
    [
        ("zookeeper.", "ActorBroker needs no ZooKeeper"),
        ("controller.", "this setting of the controller has no counterpart"),
        ("sasl.mechanism.controller.protocol", "brokers log in at the controller by certificates"),
        ("metadata.log.", "the controller's journal has no settings of Kafka's"),
        ("metadata.max.", "the controller's journal has no settings of Kafka's"),
        ("transaction.partition.verification.enable", "leaders always verify transactions"),
        ("transaction.remove.expired.", "see transaction.abort.timed.out.transaction.cleanup.interval.ms"),
        ("transaction.two.phase.commit.enable", "there are no transactions in two phases"),
        ("num.network.threads", "connections are served by the runtime's thread pool"),
        ("num.io.threads", "actors run on the runtime's thread pool"),
        ("background.threads", "actors run on the runtime's thread pool"),
        ("num.replica.", "a broker moves one log at a time between its directories"),
        ("replica.", "this setting of replication has no counterpart"),
        ("inter.broker.", "brokers speak the newest version of the protocol with each other"),
        ("initial.broker.", "brokers register without it"),
        ("log.cleaner.", "this setting of the log cleaner has no counterpart"),
        ("log.initial.task.delay.ms", "recovery starts at once"),
        ("log.dir.failure.timeout.ms", "a failed data directory is taken offline at once"),
        ("log.message.format.version", "batches are of format 2"),
        ("log.message.downconversion.enable", "batches are never converted"),
        ("log.message.timestamp.difference.max.ms", "replaced by log.message.timestamp.before.max.ms and after.max.ms"),
        ("group.coordinator.", "the coordinator's work is not batched by time"),
        ("group.consumer.", "this setting of consumer groups has no counterpart"),
        ("group.share.", "this setting of share groups has no counterpart"),
        ("share.coordinator.", "this setting of share groups has no counterpart"),
        ("offsets.topic.compression.codec", "offsets are stored uncompressed"),
        ("queued.max.requests", "large requests are bounded by queued.max.request.bytes, small ones by what a connection keeps"),
        ("request.timeout.ms", "see replica.socket.timeout.ms"),
        ("connection", "this limit has no counterpart"),
        ("max.connection", "this limit has no counterpart"),
        ("fetch.purgatory.", "waiting requests are parked in their partition's actor"),
        ("producer.purgatory.", "waiting requests are parked in their partition's actor"),
        ("delete.records.purgatory.", "waiting requests are parked in their partition's actor"),
        ("metric", "metrics are not reported in this way"),
        ("kafka.metrics.", "metrics are not reported in this way"),
        ("auto.include.jmx.reporter", "metrics are not reported in this way"),
        ("telemetry.", "clients' telemetry is not collected"),
        ("quota.", "the windows of quotas have Kafka's default length"),
        ("remote.log.", "there is no remote storage"),
        ("ssl.keystore.type", "the content of the file tells its type"),
        ("ssl.truststore.type", "the content of the file tells its type"),
        ("ssl.keymanager.algorithm", "there is one implementation of TLS"),
        ("ssl.trustmanager.algorithm", "there is one implementation of TLS"),
        ("ssl.protocol", "see ssl.enabled.protocols"),
        ("ssl.provider", "there is one implementation of TLS"),
        ("ssl.secure.random.implementation", "there is one implementation of TLS"),
        ("ssl.allow.", "certificates may change while the broker runs"),
        ("unstable.", "no unstable feature of Kafka's is served"),
    ];

    private static readonly (string Prefix, string Why)[] Refused =
    [
        ("ssl.", "a setting of TLS"), ("sasl.", "a setting of authentication"), ("security.", "a security setting"),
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
