using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Configs;

/// <summary>The sources of a topic's configs on one broker. The fields of <see cref="TopicConfigs"/> read their values from it.</summary>
internal sealed class TopicSettings(string topic, MetadataImage image, BrokerId broker, BrokerSettings settings)
{
    public bool Delete => TopicConfigs.CleanupPolicy.Of(this).Contains("delete");

    public bool Compact => TopicConfigs.CleanupPolicy.Of(this).Contains("compact");

    public bool CompactsBySequence => TopicConfigs.CompactionStrategy.Of(image, topic) == "sequence";

    public bool HasKeyIndex => TopicConfigs.KeyIndex.Of(image, topic);

    /// <summary>The rules that each batch for the topic must obey.</summary>
    public TopicRecordRules RecordRules => new(
        MaxMessageBytes, TopicConfigs.SegmentBytes.Of(this), RequiresKeys: Compact,
        TopicConfigs.MessageTimestampType.Of(this) == "LogAppendTime" ? TimestampType.LogAppendTime : TimestampType.CreateTime,
        TimestampLimit(TopicConfigs.MessageTimestampBeforeMaxMs), TimestampLimit(TopicConfigs.MessageTimestampAfterMaxMs),
        MaxDecompressedBytes, Compression, DeliveryDelayMs, AllowsDeletion: Delete || !Compact, HasKeyIndex, Kind,
        IsMirrored: image.MirrorOf(topic) is not null, Schemas);

    private ImmutableSortedDictionary<string, string> Own { get; } = image.ConfigsOf(ConfigResource.Topic(topic));

    private TopicKind Kind { get; } = image.RoleOf(topic).Kind;

    private bool HasSinks => image.Topic(topic) is { } found && !image.SinksOf(found.Id).IsEmpty;

    private int MaxMessageBytes => TopicConfigs.MaxMessageBytes.Of(this);

    private long DeliveryDelayMs => TopicConfigs.DeliveryDelay.Of(image, topic) ?? -1;

    private SchemaRules? Schemas
    {
        get
        {
            var key = SchemaRuleOf(TopicConfigs.KeySchemaValidation, TopicConfigs.KeySubjectNameStrategy);
            var value = SchemaRuleOf(TopicConfigs.ValueSchemaValidation, TopicConfigs.ValueSubjectNameStrategy);
            return key.Validation is SchemaValidation.None && value.Validation is SchemaValidation.None ? null : new(key, value);
        }
    }

    /// <summary>The compression of stored batches, or null if batches keep the producer's compression.</summary>
    private StoredCompression? Compression => TopicConfigs.CompressionType.Of(this) switch
    {
        "uncompressed" => new(CompressionCodec.None),
        "gzip" => new(CompressionCodec.Gzip, TopicConfigs.CompressionGzipLevel.Of(this)),
        "snappy" => new(CompressionCodec.Snappy),
        "lz4" => new(CompressionCodec.Lz4, TopicConfigs.CompressionLz4Level.Of(this)),
        "zstd" => new(CompressionCodec.Zstd, TopicConfigs.CompressionZstdLevel.Of(this)),
        _ => null,
    };

    /// <summary>To change a batch's codec, to delay, index or validate it, or to send it to a sink or a queue's consumer, the broker
    /// holds its records in memory. Such topics get the lower limit of exchanges, unless they accept larger batches anyway.</summary>
    private int MaxDecompressedBytes =>
        Kind == TopicKind.ExchangeInbox ? Exchange.MaxDecompressedBytes
        : Compression is null && DeliveryDelayMs < 0 && !HasKeyIndex && !HasSinks && Kind != TopicKind.Queue && Schemas is null
            ? TopicRecordRules.Default.MaxDecompressedBytes
        : Math.Clamp(MaxMessageBytes, Exchange.MaxDecompressedBytes, TopicRecordRules.Default.MaxDecompressedBytes);

    /// <summary>The defaults of topics when the broker starts, before it has dynamic configs.</summary>
    public static TopicSettings AtStart(BrokerSettings settings) => new("", MetadataImage.Empty, BrokerId.None, settings);

    internal string? TextOf(TopicConfigKey key) =>
        ConfigLayers.OfTopic(key, Own, image, broker, settings) is [var first, ..] ? ConfigLayers.InTopicUnit(key, first) : null;

    private SchemaRule SchemaRuleOf(OwnTopicKey<string?> validation, OwnTopicKey<string?> strategy) => new(
        validation.Of(image, topic) switch
        {
            "id" => SchemaValidation.Id,
            "payload" => SchemaValidation.Payload,
            _ => SchemaValidation.None,
        },
        strategy.Of(image, topic) switch
        {
            "RecordNameStrategy" => SubjectNameStrategy.RecordName,
            "TopicRecordNameStrategy" => SubjectNameStrategy.TopicRecordName,
            _ => SubjectNameStrategy.TopicName,
        });

    private long TimestampLimit(TopicKey<long> key) =>
        Own.ContainsKey(key) ? key.Of(this) : TopicConfigs.TimestampDifference.Of(image, topic) ?? key.Of(this);
}
