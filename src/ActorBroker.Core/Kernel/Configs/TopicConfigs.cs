using System.Collections.Frozen;
using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Configs.ConfigRule;
using static ActorBroker.Core.Configs.ConfigTypes;

namespace ActorBroker.Core.Configs;

/// <summary>A config of the broker that is the default of a topic's config. Its unit is <paramref name="Factor"/> times as large.</summary>
internal sealed record Synonym(string BrokerKey, long Factor)
{
    public static implicit operator Synonym(string brokerKey) => new(brokerKey, 1);
}

/// <param name="Synonyms">The broker's keys. The first key that has a value takes effect.</param>
internal sealed record TopicConfigKey(ConfigKey Key, ImmutableArray<Synonym> Synonyms, string Doc)
{
    public string Name => Key.Name;

    /// <summary>The value of a key without a synonym if the topic does not set the key. Null means that the key then has no
    /// value.</summary>
    public string? Default { get; init; }

    /// <summary>The synonyms as configs of the broker. As in Kafka, only the first is dynamic, and coarser units have 32 bits.</summary>
    internal IEnumerable<ConfigKey> BrokerKeys => Synonyms.Select((synonym, i) =>
        new ConfigKey(synonym.BrokerKey, synonym.Factor == 1 ? Key.Type : ConfigType.Int, Key.Rule, IsDynamic: i == 0));
}

/// <summary>Topic configs, under their Kafka names. The defaults of their synonyms are in hocon/reference.conf.</summary>
/// <remarks>Each field declares a key and provides typed access to its value: <c>TopicConfigs.RetentionMs.Of(topic)</c>.</remarks>
internal static class TopicConfigs
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const string NoIndexes = "Has no effect: a segment has frames of a fixed density instead of Kafka's indexes.";
    private const string NoRemoteStorage = "Has no effect, as in Kafka without tiered storage.";

    /// <summary>These keys have no effect, but MirrorMaker 2 copies them from Kafka's topics. Each field below adds its key.</summary>
    private static readonly List<TopicConfigKey> Declared =
    [
        Ignored(Long("local.retention.bytes", AtLeast(-2)), "-2", NoRemoteStorage),
        Ignored(Long("local.retention.ms", AtLeast(-2)), "-2", NoRemoteStorage),
        Ignored(Flag("message.downconversion.enable"), "true", "Has no effect: as in Kafka 4, batches are never converted."),
        Ignored(Text("message.format.version"), "3.0-IV1", "Has no effect: as in Kafka 3, all batches use message format 2."),
        Ignored(Long("remote.copy.lag.bytes", AtLeast(-1)), "-1", NoRemoteStorage),
        Ignored(Long("remote.copy.lag.ms", AtLeast(-1)), "0", NoRemoteStorage),
        Ignored(Flag("remote.log.copy.disable"), "false", NoRemoteStorage),
        Ignored(Flag("remote.log.delete.on.disable"), "false", NoRemoteStorage),
        Ignored(Flag("remote.storage.enable", OneOf("false")), "false", "Can't be enabled, because tiered storage is not supported."),
    ];

    /// <summary>The names of the keys above. This field must precede those that add their keys.</summary>
    public static readonly ImmutableArray<string> WithoutEffect = [.. Declared.Select(key => key.Name)];

    public static readonly TopicKey<string[]> CleanupPolicy = new(Items("cleanup.policy", EmptyOrListOf("delete", "compact")),
        "Whether old segments are deleted, compacted to the latest record for each key, or both. If empty, they are neither deleted nor "
        + "compacted.", "log.cleanup.policy");
    public static readonly OwnTopicKey<string?> CompactionStrategy = new(OptionalText("compaction.strategy", OneOf("offset", "sequence")),
        "Which records compaction retains. 'offset' (the default) keeps the latest record for each key; 'sequence' keeps every record "
        + "until a marker deletes it.");
    public static readonly TopicKey<int> CompressionGzipLevel = new(Int("compression.gzip.level", Between(-1, 9)),
        "The compression level for compression.type=gzip; -1 uses the gzip default.", "compression.gzip.level");
    public static readonly TopicKey<int> CompressionLz4Level =
        new(Int("compression.lz4.level", Between(1, 17)), "The compression level for compression.type=lz4.", "compression.lz4.level");
    public static readonly TopicKey<string> CompressionType = new(
        Text("compression.type", OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer")),
        "The compression codec for stored batches; 'producer' retains the codec set by the producer.", "compression.type");
    public static readonly TopicKey<int> CompressionZstdLevel =
        new(Int("compression.zstd.level", Between(-131072, 22)),
            "The compression level for compression.type=zstd.", "compression.zstd.level");
    public static readonly TopicKey<long> DeleteRetentionMs = new(Long("delete.retention.ms", AtLeast(0)),
        "How long tombstones are retained in a compacted topic.", "log.cleaner.delete.retention.ms");
    public static readonly OwnTopicKey<long?> DeliveryDelay = new(
        Optional(Long(DeliveryHeaders.DelayConfig, Between(-1, ScheduledTopic.LongestDelayMs))),
        "How long records are delayed before consumers can read them. 0 delays only records with an ab-deliver-at or ab-deliver-after "
        + "header. If -1 or unset, delayed delivery is disabled and records that ask for it are rejected.");
    // Without this config, a client could write to any topic by a group's config (KIP-1191).
    public static readonly OwnTopicKey<bool> AcceptsDeadLetters =
        new(Flag("errors.deadletterqueue.group.enable"), "Whether share groups can use this topic as a dead-letter topic.");
    public static readonly TopicKey<long> FileDeleteDelayMs =
        new(Long("file.delete.delay.ms", AtLeast(0)), "How long a deleted segment's files stay on disk.", "log.segment.delete.delay.ms");
    public static readonly TopicKey<long> FlushMessages = new(Long("flush.messages", AtLeast(1)),
        "With write.caching=true, the number of records after which the log is flushed to disk.", "log.flush.interval.messages");
    public static readonly TopicKey<long> FlushMs = new(Long("flush.ms", AtLeast(0)),
        "With write.caching=true, the maximum time before a record is flushed to disk.", "log.flush.interval.ms",
        "log.flush.scheduler.interval.ms");
    public static readonly OwnTopicKey<string[]> FollowerReplicationThrottledReplicas = new(
        Items(ThrottledReplicas.OfFollowers, ReplicaList),
        "The replicas throttled by follower.replication.throttled.rate, as PARTITION:BROKER entries, or * for all replicas.");
    public static readonly TopicKey<int> IndexIntervalBytes =
        new(Int("index.interval.bytes", AtLeast(0)), NoIndexes, "log.index.interval.bytes");
    public static readonly OwnTopicKey<bool> KeyIndex = new(Flag("key.index.enable"),
        "Enables reading records by key, and makes the leader enforce conditional append headers. Without it, records with "
        + "those headers are rejected.");
    public static readonly OwnTopicKey<string?> KeySchemaValidation = new(OptionalText("key.schema.validation", SchemaValidations),
        "Like value.schema.validation, but for record keys.");
    public static readonly OwnTopicKey<string?> KeySubjectNameStrategy = new(OptionalText("key.subject.name.strategy", SubjectNames),
        "Like value.subject.name.strategy, but for record keys. TopicNameStrategy requires the subject TOPIC-key.");
    public static readonly OwnTopicKey<string[]> LeaderReplicationThrottledReplicas = new(Items(ThrottledReplicas.OfLeaders, ReplicaList),
        "The replicas throttled by leader.replication.throttled.rate, as PARTITION:BROKER entries, or * for all replicas.");
    public static readonly TopicKey<long> MaxCompactionLagMs = new(Long("max.compaction.lag.ms", AtLeast(1)),
        "The maximum time a record remains uncompacted.", "log.cleaner.max.compaction.lag.ms");
    public static readonly TopicKey<int> MaxMessageBytes =
        new(Int("max.message.bytes", AtLeast(0)), "The maximum size of a record batch, after compression.", "message.max.bytes");
    public static readonly TopicKey<long> MessageTimestampAfterMaxMs = new(Long("message.timestamp.after.max.ms", AtLeast(0)),
        "How far a record's timestamp can be ahead of the broker's clock.", "log.message.timestamp.after.max.ms");
    public static readonly TopicKey<long> MessageTimestampBeforeMaxMs = new(Long("message.timestamp.before.max.ms", AtLeast(0)),
        "How far a record's timestamp can be behind the broker's clock.", "log.message.timestamp.before.max.ms");
    // Kafka 3 has this one limit in the place of message.timestamp.before.max.ms and after.max.ms (KIP-937).
    public static readonly OwnTopicKey<long?> TimestampDifference = new(Optional(Long("message.timestamp.difference.max.ms", AtLeast(0))),
        "The fallback for message.timestamp.before.max.ms and message.timestamp.after.max.ms when the topic does not set them.",
        shownDefault: "9223372036854775807");
    public static readonly TopicKey<string> MessageTimestampType = new(Text("message.timestamp.type", OneOf("CreateTime", "LogAppendTime")),
        "Whether timestamps are set by the producer or by the broker on append.", "log.message.timestamp.type");
    public static readonly TopicKey<double> MinCleanableDirtyRatio = new(Number("min.cleanable.dirty.ratio", Between(0, 1)),
        "The fraction of the log that must be uncompacted before compaction runs.", "log.cleaner.min.cleanable.ratio");
    public static readonly TopicKey<long> MinCompactionLagMs = new(Long("min.compaction.lag.ms", AtLeast(0)),
        "The minimum time a record remains uncompacted.", "log.cleaner.min.compaction.lag.ms");
    public static readonly TopicKey<int?> MinInSyncReplicas = new(Optional(Int("min.insync.replicas", AtLeast(1))),
        "The minimum number of in-sync replicas required for a write with acks=all. If unset, a majority of the partition's replicas.",
        "min.insync.replicas");
    public static readonly TopicKey<bool> Preallocate =
        new(Flag("preallocate"), "Whether to preallocate disk space for new segments (not implemented yet).", "log.preallocate");
    public static readonly TopicKey<long> RetentionBytes = new(Long("retention.bytes", AtLeast(-1)),
        "The size a partition can reach before its oldest segments are deleted, or -1 for no limit.", "log.retention.bytes");
    public static readonly OwnTopicKey<bool> RetentionConsumed = new(Flag("retention.consumed"),
        "Deletes records once every group with offsets in this topic has consumed them. Has no effect if there are no such groups.");
    public static readonly TopicKey<long> RetentionDeadlineMs = new(Long("retention.deadline.ms", AtLeast(-1)),
        "The age at which an expired segment is deleted even if a sink, a backup or a pending dead letter needs it. If -1, it stays until "
        + "the disk runs low; if 0, retention never waits.", "log.retention.deadline.ms");
    public static readonly TopicKey<long> RetentionMs = new(Long("retention.ms", AtLeast(-1)),
        "How long segments are retained before they are deleted, or -1 for no "
        + "limit.", "log.retention.ms", new Synonym("log.retention.minutes", Minute),
        new Synonym("log.retention.hours", Hour));
    public static readonly TopicKey<bool> RetentionTimestampOnly = new(Flag("retention.timestamp.only"),
        "Whether a segment's age counts from its records' timestamps alone, even if they were appended later.",
        "log.retention.timestamp.only");
    public static readonly TopicKey<int> SegmentBytes =
        new(Int("segment.bytes", AtLeast(14)), "The segment size at which the log rolls to a new segment.", "log.segment.bytes");
    public static readonly TopicKey<int> SegmentIndexBytes =
        new(Int("segment.index.bytes", AtLeast(4)), NoIndexes, "log.index.size.max.bytes");
    public static readonly TopicKey<long> SegmentJitterMs = new(Long("segment.jitter.ms", AtLeast(0)),
        "The maximum jitter subtracted from segment.ms, so that segments don't all roll at the same time.", "log.roll.jitter.ms",
        new Synonym("log.roll.jitter.hours", Hour));
    public static readonly TopicKey<long> SegmentMs =
        new(Long("segment.ms", AtLeast(1)),
            "The segment age at which the log rolls to a new segment.", "log.roll.ms", new Synonym("log.roll.hours", Hour));
    public static readonly TopicKey<bool> UncleanLeaderElectionEnable = new(Flag("unclean.leader.election.enable"),
        "Whether an out-of-sync replica can be elected leader, at the risk of data loss.", "unclean.leader.election.enable");
    public static readonly OwnTopicKey<string?> ValueSchemaValidation = new(OptionalText("value.schema.validation", SchemaValidations),
        "How the broker checks record values against the schema registry. 'none' (the default) accepts anything, 'id' requires the ID of a "
        + "schema that is registered under the right subject, and 'payload' also requires the value to match that schema.");
    public static readonly OwnTopicKey<string?> ValueSubjectNameStrategy = new(OptionalText("value.subject.name.strategy", SubjectNames),
        "The subject that value.schema.validation requires: TOPIC-value for TopicNameStrategy (the default), the record's type name for "
        + "RecordNameStrategy, or TOPIC-TYPE for TopicRecordNameStrategy.");
    public static readonly TopicKey<bool> WriteCaching = new(Flag("write.caching"),
        "Whether records are acknowledged before they are flushed to disk. A power failure can then lose them.", "write.caching");

    public static readonly ImmutableArray<TopicConfigKey> All = [.. Declared.OrderBy(key => key.Name, StringComparer.Ordinal)];

    public static readonly FrozenDictionary<string, TopicConfigKey> ByName = All.ToFrozenDictionary(k => k.Name, StringComparer.Ordinal);

    private static ConfigRule SchemaValidations => OneOf("none", "id", "payload");

    private static ConfigRule SubjectNames => OneOf("TopicNameStrategy", "RecordNameStrategy", "TopicRecordNameStrategy");

    /// <summary>Adds a key to <see cref="All"/>, and returns its name.</summary>
    internal static string Declare(TopicConfigKey key)
    {
        Invariant.Holds(All.IsDefault); // Each key must be a field of this class that is declared above All.
        Declared.Add(key);
        return key.Name;
    }

    private static TopicConfigKey Ignored(ConfigKey key, string value, string doc) => new(key, [], doc) { Default = value };
}
