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

/// <summary>The configs of topics, with Kafka's names. The defaults of their synonyms are in hocon/reference.conf.</summary>
/// <remarks>The field declares a key, and code reads the value by it: <c>TopicConfigs.RetentionMs.Of(topic)</c>.</remarks>
internal static class TopicConfigs
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const string NoRemoteStorage = "Has no effect, as in Kafka without tiered storage.";

    /// <summary>These keys have no effect, but MirrorMaker 2 copies them from Kafka's topics. Each field below adds its key.</summary>
    private static readonly List<TopicConfigKey> Declared =
    [
        Ignored(Long("local.retention.bytes", AtLeast(-2)), "-2", NoRemoteStorage),
        Ignored(Long("local.retention.ms", AtLeast(-2)), "-2", NoRemoteStorage),
        Ignored(Flag("message.downconversion.enable"), "true", "Has no effect: as in Kafka 4, batches are never converted."),
        Ignored(Text("message.format.version"), "3.0-IV1", "Has no effect: as in Kafka 3, all batches have format 2."),
        Ignored(Long("remote.copy.lag.bytes", AtLeast(-1)), "-1", NoRemoteStorage),
        Ignored(Long("remote.copy.lag.ms", AtLeast(-1)), "0", NoRemoteStorage),
        Ignored(Flag("remote.log.copy.disable"), "false", NoRemoteStorage),
        Ignored(Flag("remote.log.delete.on.disable"), "false", NoRemoteStorage),
        Ignored(Flag("remote.storage.enable", OneOf("false")), "false", "There is no tiered storage, so it can't be enabled."),
    ];

    /// <summary>The names of the keys above. This field must precede those that add their keys.</summary>
    public static readonly ImmutableArray<string> WithoutEffect = [.. Declared.Select(key => key.Name)];

    public static readonly TopicKey<string[]> CleanupPolicy = new(Items("cleanup.policy", ListOf("delete", "compact")),
        "Old segments are deleted, compacted to the last record of each key, or both.", "log.cleanup.policy");
    public static readonly OwnTopicKey<string?> CompactionStrategy = new(OptionalText("compaction.strategy", OneOf("offset", "sequence")),
        "What compaction keeps. offset or not set: the last record of each key. sequence: each record until a marker deletes it.");
    public static readonly TopicKey<int> CompressionGzipLevel = new(Int("compression.gzip.level", Between(-1, 9)),
        "Level for compression.type=gzip; -1 is gzip's own default.", "compression.gzip.level");
    public static readonly TopicKey<int> CompressionLz4Level =
        new(Int("compression.lz4.level", Between(1, 17)), "Level for compression.type=lz4.", "compression.lz4.level");
    public static readonly TopicKey<string> CompressionType = new(
        Text("compression.type", OneOf("uncompressed", "zstd", "lz4", "snappy", "gzip", "producer")),
        "Codec of stored batches; 'producer' keeps the producer's codec.", "compression.type");
    public static readonly TopicKey<int> CompressionZstdLevel =
        new(Int("compression.zstd.level", Between(-131072, 22)), "Level for compression.type=zstd.", "compression.zstd.level");
    public static readonly TopicKey<long> DeleteRetentionMs = new(Long("delete.retention.ms", AtLeast(0)),
        "How long a tombstone of a compacted topic stays readable.", "log.cleaner.delete.retention.ms");
    public static readonly OwnTopicKey<long?> DeliveryDelay = new(
        Optional(Long(DeliveryHeaders.DelayConfig, Between(-1, ScheduledTopic.LongestDelayMs))),
        "How long records wait before consumers get them; 0: only those with the header ab-deliver-at or ab-deliver-after; "
        + "-1 or not set: none, and the headers have no effect.");
    // Without this config, a client could write to any topic by a group's config (KIP-1191).
    public static readonly OwnTopicKey<bool> AcceptsDeadLetters =
        new(Flag("errors.deadletterqueue.group.enable"), "Share groups may use this topic for the records that they have given up.");
    public static readonly TopicKey<long> FileDeleteDelayMs =
        new(Long("file.delete.delay.ms", AtLeast(0)), "How long a deleted segment's files stay on disk.", "log.segment.delete.delay.ms");
    public static readonly TopicKey<long> FlushMessages = new(Long("flush.messages", AtLeast(1)),
        "Flush to the disk after so many records; 1 flushes before each acknowledgement.", "log.flush.interval.messages");
    public static readonly TopicKey<long> FlushMs = new(Long("flush.ms", AtLeast(0)),
        "Flush to the disk when a record has waited so long.", "log.flush.interval.ms", "log.flush.scheduler.interval.ms");
    public static readonly OwnTopicKey<string[]> FollowerReplicationThrottledReplicas = new(
        Items(ThrottledReplicas.OfFollowers, ReplicaList),
        "Replicas that fetch at most with follower.replication.throttled.rate, as PARTITION:BROKER; *: all.");
    public static readonly TopicKey<int> IndexIntervalBytes =
        new(Int("index.interval.bytes", AtLeast(0)), "Bytes of log between two entries of the offset index.", "log.index.interval.bytes");
    public static readonly OwnTopicKey<bool> KeyIndex = new(Flag("key.index.enable"),
        "The records of one key can be read without the others, and the leader checks the headers of conditional appends.");
    public static readonly OwnTopicKey<string[]> LeaderReplicationThrottledReplicas = new(Items(ThrottledReplicas.OfLeaders, ReplicaList),
        "Replicas from which others fetch at most with leader.replication.throttled.rate, as PARTITION:BROKER; *: all.");
    public static readonly TopicKey<long> MaxCompactionLagMs = new(Long("max.compaction.lag.ms", AtLeast(1)),
        "A record is compacted at the latest after this time.", "log.cleaner.max.compaction.lag.ms");
    public static readonly TopicKey<int> MaxMessageBytes =
        new(Int("max.message.bytes", AtLeast(0)), "Largest size of a record batch, after compression.", "message.max.bytes");
    public static readonly TopicKey<long> MessageTimestampAfterMaxMs = new(Long("message.timestamp.after.max.ms", AtLeast(0)),
        "How far a record's time may lie after the broker's clock.", "log.message.timestamp.after.max.ms");
    public static readonly TopicKey<long> MessageTimestampBeforeMaxMs = new(Long("message.timestamp.before.max.ms", AtLeast(0)),
        "How far a record's time may lie before the broker's clock.", "log.message.timestamp.before.max.ms");
    // Kafka 3 has this one limit in the place of message.timestamp.before.max.ms and after.max.ms (KIP-937).
    public static readonly OwnTopicKey<long?> TimestampDifference = new(Optional(Long("message.timestamp.difference.max.ms", AtLeast(0))),
        "The value of message.timestamp.before.max.ms and message.timestamp.after.max.ms, if the topic does not set these.",
        shownDefault: "9223372036854775807");
    public static readonly TopicKey<string> MessageTimestampType = new(Text("message.timestamp.type", OneOf("CreateTime", "LogAppendTime")),
        "The source of timestamps: the producer, or the broker on append.", "log.message.timestamp.type");
    public static readonly TopicKey<double> MinCleanableDirtyRatio = new(Number("min.cleanable.dirty.ratio", Between(0, 1)),
        "Share of the log that must be uncompacted before it is compacted.", "log.cleaner.min.cleanable.ratio");
    public static readonly TopicKey<long> MinCompactionLagMs = new(Long("min.compaction.lag.ms", AtLeast(0)),
        "A record stays uncompacted at least this long.", "log.cleaner.min.compaction.lag.ms");
    public static readonly TopicKey<int> MinInSyncReplicas =
        new(Int("min.insync.replicas", AtLeast(1)), "Replicas that must be in sync for a write with acks=all.", "min.insync.replicas");
    public static readonly TopicKey<bool> Preallocate =
        new(Flag("preallocate"), "Reserve the disk space of a new segment (not implemented yet).", "log.preallocate");
    public static readonly TopicKey<long> RetentionBytes = new(Long("retention.bytes", AtLeast(-1)),
        "Size of a partition above which its oldest segments are deleted; -1: no limit.", "log.retention.bytes");
    public static readonly OwnTopicKey<bool> RetentionConsumed = new(Flag("retention.consumed"),
        "Records are deleted when all groups that have offsets in this topic have consumed them. Without such a group, none is.");
    public static readonly TopicKey<long> RetentionMs = new(Long("retention.ms", AtLeast(-1)),
        "Age after which segments are deleted; -1: no limit.", "log.retention.ms", new Synonym("log.retention.minutes", Minute),
        new Synonym("log.retention.hours", Hour));
    public static readonly TopicKey<int> SegmentBytes =
        new(Int("segment.bytes", AtLeast(14)), "Size at which a segment is closed.", "log.segment.bytes");
    public static readonly TopicKey<int> SegmentIndexBytes =
        new(Int("segment.index.bytes", AtLeast(4)), "Largest size of a segment's offset index.", "log.index.size.max.bytes");
    public static readonly TopicKey<long> SegmentJitterMs = new(Long("segment.jitter.ms", AtLeast(0)),
        "Segments are closed up to this time before segment.ms, so that not all are closed at once.", "log.roll.jitter.ms",
        new Synonym("log.roll.jitter.hours", Hour));
    public static readonly TopicKey<long> SegmentMs =
        new(Long("segment.ms", AtLeast(1)), "Age at which a segment is closed.", "log.roll.ms", new Synonym("log.roll.hours", Hour));
    public static readonly TopicKey<bool> UncleanLeaderElectionEnable = new(Flag("unclean.leader.election.enable"),
        "A replica that is not in sync can become leader, which can lose records.", "unclean.leader.election.enable");

    public static readonly ImmutableArray<TopicConfigKey> All = [.. Declared.OrderBy(key => key.Name, StringComparer.Ordinal)];

    public static readonly FrozenDictionary<string, TopicConfigKey> ByName = All.ToFrozenDictionary(k => k.Name, StringComparer.Ordinal);

    /// <summary>Adds a key to <see cref="All"/>, and returns its name.</summary>
    internal static string Declare(TopicConfigKey key)
    {
        Invariant.Holds(All.IsDefault); // Each key must be a field of this class that is declared above All.
        Declared.Add(key);
        return key.Name;
    }

    private static TopicConfigKey Ignored(ConfigKey key, string value, string doc) => new(key, [], doc) { Default = value };
}
