using System.Collections.Frozen;
using System.Collections.Immutable;
using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Configs.ConfigRule;
using static ActorBroker.Protocol.Kafka.ConfigType;

namespace ActorBroker.Core.Configs;

/// <summary>A config of the broker that is the default of a topic's config. Its unit is <paramref name="Factor"/> times as large.</summary>
public readonly record struct Synonym(string BrokerKey, long Factor)
{
    public static implicit operator Synonym(string brokerKey) => new(brokerKey, 1);
}

/// <param name="Synonyms">The broker's keys. The first one with a value counts.</param>
public sealed record TopicConfigKey(ConfigKey Key, ImmutableArray<Synonym> Synonyms, string Doc)
{
    public string Name => Key.Name;

    /// <summary>The value of a key without a synonym, if the topic has none of its own; null: it has no value then.</summary>
    public string? Default { get; init; }
}

/// <summary>The configs of topics, with Kafka's names.</summary>
public static class TopicConfigs
{
    public const string CompactionStrategy = "compaction.strategy";
    public const string KeyIndex = "key.index.enable";
    public const string DeliveryDelay = Protocol.Records.DeliveryHeaders.DelayConfig;

    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;

    /// <summary>Without it, a client could write to any topic by a group's config (KIP-1191).</summary>
    public const string AcceptsDeadLetters = "errors.deadletterqueue.group.enable";

    public const string RetentionConsumed = "retention.consumed";

    /// <summary>Kafka 3 has this one limit in the place of <c>message.timestamp.before.max.ms</c> and <c>after.max.ms</c>
    /// (KIP-937).</summary>
    public const string TimestampDifference = "message.timestamp.difference.max.ms";

    private const string NoRemoteStorage = "Has no effect, as in Kafka without tiered storage.";

    public static readonly ImmutableArray<TopicConfigKey> All =
    [
        Key(
            "cleanup.policy", List, ListOf("delete", "compact"),
            "Old segments are deleted, compacted to the last record of each key, or both.",
            "log.cleanup.policy"),
        Key(
            CompactionStrategy, ConfigType.String, OneOf("offset", "sequence"),
            "What compaction keeps. offset or not set: the last record of each key. sequence: each record until a marker deletes it."),
        Key(
            "compression.gzip.level", Int, Between(-1, 9), "Level for compression.type=gzip; -1 is gzip's own default.",
            "compression.gzip.level"),
        Key("compression.lz4.level", Int, Between(1, 17), "Level for compression.type=lz4.", "compression.lz4.level"),
        Key(
            "compression.type", ConfigType.String, OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"),
            "Codec of stored batches; 'producer' keeps the producer's codec.",
            "compression.type"),
        Key("compression.zstd.level", Int, Between(-131072, 22), "Level for compression.type=zstd.", "compression.zstd.level"),
        Key(
            "delete.retention.ms", Long, AtLeast(0), "How long a tombstone of a compacted topic stays readable.",
            "log.cleaner.delete.retention.ms"),
        Key(
            DeliveryDelay, Long, Between(-1, DueTime.LongestDelayMs),
            "How long records wait before consumers get them; 0: only those with the header ab-deliver-at or ab-deliver-after; -1 or not set: "
            + "none, and the headers have no effect."),
        Key(
            AcceptsDeadLetters, ConfigType.Boolean, Any, "Share groups may use this topic for the records that they have given up."),
        Key(
            Exchange.AlternateKey, ConfigType.String, Any, "The topic for records of this exchange that match none of its bindings."),
        Key(
            Exchange.BindingsKey, List, Any,
            "The topics that get the records of this exchange, as TOPIC, TOPIC?ROUTING-KEY, or TOPIC?all&HEADER=VALUE. An actor's path can replace the topic."),
        Key(
            Exchange.TypeKey, ConfigType.String, OneOf([.. Exchange.TypeNames]),
            "Makes the topic an exchange: the broker sends its records on to the topics that are bound to it."),
        Key(
            "file.delete.delay.ms", Long, AtLeast(0), "How long a deleted segment's files stay on disk.",
            "log.segment.delete.delay.ms"),
        Key(
            "flush.messages", Long, AtLeast(1), "Flush to the disk after so many records; 1 flushes before each acknowledgement.",
            "log.flush.interval.messages"),
        Key(
            "flush.ms", Long, AtLeast(0), "Flush to the disk when a record has waited so long.", "log.flush.interval.ms",
            "log.flush.scheduler.interval.ms"),
        Key(
            "follower.replication.throttled.replicas", List, ReplicaList,
            "Replicas that fetch at most with follower.replication.throttled.rate, as PARTITION:BROKER; *: all."),
        Key(
            "index.interval.bytes", Int, AtLeast(0), "Bytes of log between two entries of the offset index.",
            "log.index.interval.bytes"),
        Key(
            KeyIndex, ConfigType.Boolean, Any,
            "The records of one key can be read without the others, and the leader checks the headers of conditional appends."),
        Key(
            "leader.replication.throttled.replicas", List, ReplicaList,
            "Replicas from which others fetch at most with leader.replication.throttled.rate, as PARTITION:BROKER; *: all."),
        Fixed("local.retention.bytes", Long, AtLeast(-2), "-2", NoRemoteStorage),
        Fixed("local.retention.ms", Long, AtLeast(-2), "-2", NoRemoteStorage),
        Key(
            "max.compaction.lag.ms", Long, AtLeast(1), "A record is compacted at the latest after this time.",
            "log.cleaner.max.compaction.lag.ms"),
        Key("max.message.bytes", Int, AtLeast(0), "Largest size of a record batch, after compression.", "message.max.bytes"),
        Fixed(
            "message.downconversion.enable", ConfigType.Boolean, Any, "true", "Has no effect: as in Kafka 4, batches are never converted."),
        Fixed("message.format.version", ConfigType.String, Any, "3.0-IV1", "Has no effect: as in Kafka 3, all batches have format 2."),
        Key(
            "message.timestamp.after.max.ms", Long, AtLeast(0), "How far a record's time may lie after the broker's clock.",
            "log.message.timestamp.after.max.ms"),
        Key(
            "message.timestamp.before.max.ms", Long, AtLeast(0), "How far a record's time may lie before the broker's clock.",
            "log.message.timestamp.before.max.ms"),
        Fixed(
            TimestampDifference, Long, AtLeast(0), "9223372036854775807",
            "The value of message.timestamp.before.max.ms and message.timestamp.after.max.ms, if the topic does not set these."),
        Key(
            "message.timestamp.type", ConfigType.String, OneOf("CreateTime", "LogAppendTime"),
            "The source of timestamps: the producer, or the broker on append.", "log.message.timestamp.type"),
        Key(
            "min.cleanable.dirty.ratio", ConfigType.Double, Between(0, 1),
            "Share of the log that must be uncompacted before it is compacted.", "log.cleaner.min.cleanable.ratio"),
        Key(
            "min.compaction.lag.ms", Long, AtLeast(0), "A record stays uncompacted at least this long.",
            "log.cleaner.min.compaction.lag.ms"),
        Key(
            "min.insync.replicas", Int, AtLeast(1), "Replicas that must be in sync for a write with acks=all.",
            "min.insync.replicas"),
        Key(
            "preallocate", ConfigType.Boolean, Any, "Reserve the disk space of a new segment (not implemented yet).",
            "log.preallocate"),
        Fixed("remote.copy.lag.bytes", Long, AtLeast(-1), "-1", NoRemoteStorage),
        Fixed("remote.copy.lag.ms", Long, AtLeast(-1), "0", NoRemoteStorage),
        Fixed("remote.log.copy.disable", ConfigType.Boolean, Any, "false", NoRemoteStorage),
        Fixed("remote.log.delete.on.disable", ConfigType.Boolean, Any, "false", NoRemoteStorage),
        Fixed("remote.storage.enable", ConfigType.Boolean, OneOf("false"), "false", "There is no tiered storage, so it can't be enabled."),
        Key(
            "retention.bytes", Long, AtLeast(-1), "Size of a partition above which its oldest segments are deleted; -1: no limit.",
            "log.retention.bytes"),
        Key(
            RetentionConsumed, ConfigType.Boolean, Any,
            "Records are deleted when all groups that have offsets in this topic have consumed them. Without such a group, none is."),
        Key(
            "retention.ms", Long, AtLeast(-1), "Age after which segments are deleted; -1: no limit.", "log.retention.ms",
            new Synonym("log.retention.minutes", Minute), new Synonym("log.retention.hours", Hour)),
        Key("segment.bytes", Int, AtLeast(14), "Size at which a segment is closed.", "log.segment.bytes"),
        Key("segment.index.bytes", Int, AtLeast(4), "Largest size of a segment's offset index.", "log.index.size.max.bytes"),
        Key(
            "segment.jitter.ms", Long, AtLeast(0), "Segments are closed up to this time before segment.ms, so that not all are closed at once.",
            "log.roll.jitter.ms", new Synonym("log.roll.jitter.hours", Hour)),
        Key(
            "segment.ms", Long, AtLeast(1), "Age at which a segment is closed.", "log.roll.ms",
            new Synonym("log.roll.hours", Hour)),
        Key(
            "unclean.leader.election.enable", ConfigType.Boolean, Any,
            "A replica that is not in sync can become leader, which can lose records.", "unclean.leader.election.enable"),
    ];

    public static readonly FrozenDictionary<string, TopicConfigKey> ByName = All.ToFrozenDictionary(
        k => k.Name, StringComparer.Ordinal);

    /// <summary>A key whose default no config of the broker changes. MirrorMaker 2 copies such keys from Kafka's topics.</summary>
    private static TopicConfigKey Fixed(string name, ConfigType type, ConfigRule rule, string value, string doc) =>
        Key(name, type, rule, doc) with { Default = value };

    private static TopicConfigKey Key(string name, ConfigType type, ConfigRule rule, string doc, params Synonym[] synonyms) =>
        new(new ConfigKey(name, type, rule), [.. synonyms], doc);
}
