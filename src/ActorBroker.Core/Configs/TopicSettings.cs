using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Configs;

/// <summary>The values of a topic's configs: its own, or the broker's defaults. Times are in ms, sizes in bytes; -1 means no limit.</summary>
/// <param name="Compression">Null: batches keep the producer's compression.</param>
public sealed record TopicSettings(
    bool Delete,
    bool Compact,
    bool CompactsBySequence,
    StoredCompression? Compression,
    long DeleteRetentionMs,
    long DeliveryDelayMs,
    long FileDeleteDelayMs,
    long FlushMessages,
    long FlushMs,
    bool HasKeyIndex,
    int IndexIntervalBytes,
    bool IsExchange,
    long MaxCompactionLagMs,
    int MaxMessageBytes,
    long TimestampAfterMaxMs,
    long TimestampBeforeMaxMs,
    bool LogAppendTime,
    double MinCleanableDirtyRatio,
    long MinCompactionLagMs,
    int MinInSyncReplicas,
    bool Preallocate,
    long RetentionBytes,
    long RetentionMs,
    int SegmentBytes,
    int SegmentIndexBytes,
    long SegmentJitterMs,
    long SegmentMs,
    bool UncleanLeaderElection)
{
    /// <summary>What each batch for the topic must obey.</summary>
    public TopicRecordRules RecordRules => new(
        MaxMessageBytes, SegmentBytes, RequiresKeys: Compact, LogAppendTime ? TimestampType.LogAppendTime : TimestampType.CreateTime,
        TimestampBeforeMaxMs, TimestampAfterMaxMs, MaxDecompressedBytes, Compression, DeliveryDelayMs, AllowsDeletion: Delete,
        HasKeyIndex);

    /// <summary>To change a batch's codec, or to delay or index it, the broker holds all its records in memory, as an exchange does. Such
    /// topics get the lower limit of exchanges, unless they accept larger batches anyway.</summary>
    private int MaxDecompressedBytes =>
        IsExchange ? Exchange.MaxDecompressedBytes
        : Compression is null && DeliveryDelayMs < 0 && !HasKeyIndex ? TopicRecordRules.Default.MaxDecompressedBytes
        : Math.Clamp(MaxMessageBytes, Exchange.MaxDecompressedBytes, TopicRecordRules.Default.MaxDecompressedBytes);

    public static TopicSettings Of(string topic, MetadataImage image, BrokerId broker, BrokerSettings settings)
    {
        var overrides = image.ConfigsOf(ConfigResource.Topic(topic));
        var policy = ConfigRule.Elements(Text("cleanup.policy"));
        return new TopicSettings(
            Delete: policy.Contains("delete"),
            Compact: policy.Contains("compact"),
            CompactsBySequence: overrides.GetValueOrDefault(TopicConfigs.CompactionStrategy) == "sequence",
            Compression: CompressionOf(Text("compression.type")),
            DeleteRetentionMs: Long("delete.retention.ms"),
            DeliveryDelayMs: overrides.TryGetValue(TopicConfigs.DeliveryDelay, out var delay) ? long.Parse(delay, CultureInfo.InvariantCulture) : -1,
            FileDeleteDelayMs: Long("file.delete.delay.ms"),
            FlushMessages: Long("flush.messages"),
            FlushMs: Long("flush.ms"),
            HasKeyIndex: overrides.GetValueOrDefault(TopicConfigs.KeyIndex) == "true",
            IndexIntervalBytes: Int("index.interval.bytes"),
            IsExchange: overrides.ContainsKey(Exchange.TypeKey),
            MaxCompactionLagMs: Long("max.compaction.lag.ms"),
            MaxMessageBytes: Int("max.message.bytes"),
            TimestampAfterMaxMs: TimestampLimit("message.timestamp.after.max.ms"),
            TimestampBeforeMaxMs: TimestampLimit("message.timestamp.before.max.ms"),
            LogAppendTime: Text("message.timestamp.type") == "LogAppendTime",
            MinCleanableDirtyRatio: double.Parse(Text("min.cleanable.dirty.ratio"), CultureInfo.InvariantCulture),
            MinCompactionLagMs: Long("min.compaction.lag.ms"),
            MinInSyncReplicas: Int("min.insync.replicas"),
            Preallocate: Text("preallocate") == "true",
            RetentionBytes: Long("retention.bytes"),
            RetentionMs: Long("retention.ms"),
            SegmentBytes: Int("segment.bytes"),
            SegmentIndexBytes: Int("segment.index.bytes"),
            SegmentJitterMs: Long("segment.jitter.ms"),
            SegmentMs: Long("segment.ms"),
            UncleanLeaderElection: Text("unclean.leader.election.enable") == "true");

        string Text(string name)
        {
            var key = TopicConfigs.ByName[name];
            if (overrides.TryGetValue(name, out var own)) return own;
            var values = ConfigLayers.OfTopic(key, overrides, image, broker, settings);
            return values.IsEmpty
                ? throw new KeyNotFoundException($"Neither {name} nor its broker's default has a value.")
                : ConfigLayers.InTopicUnit(key, values[0]);
        }

        StoredCompression? CompressionOf(string type) => type switch
        {
            "uncompressed" => new(CompressionCodec.None),
            "gzip" => new(CompressionCodec.Gzip, Int("compression.gzip.level")),
            "snappy" => new(CompressionCodec.Snappy),
            "lz4" => new(CompressionCodec.Lz4, Int("compression.lz4.level")),
            "zstd" => new(CompressionCodec.Zstd, Int("compression.zstd.level")),
            _ => null, // producer
        };

        long TimestampLimit(string name) => overrides.ContainsKey(name) || !overrides.ContainsKey(TopicConfigs.TimestampDifference)
            ? Long(name)
            : Long(TopicConfigs.TimestampDifference);

        long Long(string name) => long.Parse(Text(name), CultureInfo.InvariantCulture);
        int Int(string name) => int.Parse(Text(name), CultureInfo.InvariantCulture);
    }
}
