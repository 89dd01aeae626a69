using System.Globalization;

namespace ActorBroker.Protocol.Records;

/// <summary>The configs of a topic that apply to each batch that is appended to it.</summary>
/// <param name="MaxMessageBytes">A whole compressed batch has at most this size (<c>max.message.bytes</c>).</param>
/// <param name="SegmentBytes">A batch must fit into a segment (<c>segment.bytes</c>).</param>
/// <param name="RequiresKeys"><c>cleanup.policy</c> has <c>compact</c>.</param>
/// <param name="TimestampType">The value of <c>message.timestamp.type</c>.</param>
/// <param name="TimestampBeforeMaxMs">The value of <c>message.timestamp.before.max.ms</c>. <see cref="long.MaxValue"/> means no
/// limit.</param>
/// <param name="TimestampAfterMaxMs">The value of <c>message.timestamp.after.max.ms</c>. <see cref="long.MaxValue"/> means no
/// limit.</param>
/// <param name="MaxDecompressedBytes">The decompressed records of a batch have at most this many bytes.</param>
/// <param name="Stored">The value of <c>compression.type</c>. Null stands for <c>producer</c>, with which batches are stored as they
/// are.</param>
/// <param name="DeliveryDelayMs">The value of <c>delivery.delay.ms</c>. With -1 records never wait.</param>
/// <param name="AllowsDeletion"><c>cleanup.policy</c> is not just <c>compact</c>, so DeleteRecords may remove the oldest records.</param>
/// <param name="HasKeyIndex">The leader checks the <see cref="KeyHeaders"/> of the records (<c>key.index.enable</c>).</param>
/// <param name="Kind">The topic's kind, which decides who may produce and delete records.</param>
/// <param name="IsMirrored">A mirror writes the topic, so clients can neither produce nor delete records.</param>
/// <param name="Schemas">The schema validation of clients' records, or null for none.</param>
internal sealed record TopicRecordRules(
    int MaxMessageBytes,
    int SegmentBytes,
    bool RequiresKeys,
    TimestampType TimestampType,
    long TimestampBeforeMaxMs,
    long TimestampAfterMaxMs,
    int MaxDecompressedBytes,
    StoredCompression? Stored = null,
    long DeliveryDelayMs = -1,
    bool AllowsDeletion = true,
    bool HasKeyIndex = false,
    TopicKind Kind = TopicKind.Plain,
    bool IsMirrored = false,
    SchemaRules? Schemas = null)
{
    /// <summary>Kafka's defaults for a topic, with 128 MiB of decompressed records.</summary>
    public static readonly TopicRecordRules Default = new(
        MaxMessageBytes: 1_048_588, SegmentBytes: 1 << 30, RequiresKeys: false, TimestampType.CreateTime,
        TimestampBeforeMaxMs: long.MaxValue, TimestampAfterMaxMs: 3_600_000, MaxDecompressedBytes: 128 << 20);

    /// <summary>The size of the largest batch that the topic accepts, in bytes.</summary>
    public int MaxBatchBytes => Math.Min(MaxMessageBytes, SegmentBytes);

    /// <summary>Checks the size of a batch, as it arrives and again as it is stored.</summary>
    public BatchError CheckSize(int batchBytes) =>
        batchBytes <= MaxBatchBytes ? default
        : batchBytes > MaxMessageBytes
            ? new(ErrorCode.MessageTooLarge, $"The record batch is {batchBytes} bytes, which exceeds max.message.bytes = {MaxMessageBytes}")
            : new(ErrorCode.RecordListTooLarge, $"The record batch is {batchBytes} bytes, which exceeds segment.bytes = {SegmentBytes}");

    /// <summary>Checks the rules that concern a single record: its key and its timestamp.</summary>
    /// <param name="nowMs">The leader's clock, milliseconds since 1970.</param>
    public BatchError CheckRecord(bool hasKey, long timestampMs, long nowMs)
    {
        if (RequiresKeys && !hasKey) return new(ErrorCode.InvalidRecord, "Records in a compacted topic must have a key");
        if (TimestampType == TimestampType.LogAppendTime || timestampMs < 0) return default;
        if (nowMs - timestampMs <= TimestampBeforeMaxMs) return CheckNotAhead(timestampMs, nowMs);
        return new(ErrorCode.InvalidTimestamp, string.Create(
            CultureInfo.InvariantCulture,
            $"Timestamp {timestampMs} is {nowMs - timestampMs} ms old, which exceeds message.timestamp.before.max.ms = "
            + $"{TimestampBeforeMaxMs}"));
    }

    internal BatchError CheckNotAhead(long timestampMs, long nowMs) =>
        timestampMs <= nowMs || timestampMs - nowMs <= TimestampAfterMaxMs ? default : new(ErrorCode.InvalidTimestamp, string.Create(
            CultureInfo.InvariantCulture,
            $"Timestamp {timestampMs} is {timestampMs - nowMs} ms ahead, which exceeds message.timestamp.after.max.ms = "
            + $"{TimestampAfterMaxMs}"));
}
