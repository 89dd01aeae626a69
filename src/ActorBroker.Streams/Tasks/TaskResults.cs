using System.Buffers.Binary;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Streams.Tasks;

/// <summary>The results, late records and dead letters of a task that wait for the next commit.</summary>
/// <remarks>A record that the producer refuses would fail each transaction, so sizes are checked while they concern one input.</remarks>
internal sealed class TaskResults(Step step, int partition, int maxRequestBytes)
{
    public const string HeaderPrefix = "__streams.";

    /// <summary>This header marks an aggregate that a migration has written again. It is not a new event, so only tables apply it. Only
    /// <see cref="OriginHeader"/> may precede it.</summary>
    public const string MigratedHeader = "__streams.migrated";

    /// <summary>In a repartitioned record, this header has the number of its source partition as four bytes.</summary>
    public const string OriginHeader = "__streams.origin";

    /// <summary>In a result that is ahead of its task's event time, this header has that time as eight bytes. Without the header, the next
    /// step would follow the fastest origin of this step, and the records of the other origins would be late.</summary>
    public const string TimeHeader = "__streams.time";

    private const int RecordBytes = 128, MarginBytes = 256;

    /// <summary>The most that the two lengths of a header can take.</summary>
    private const int HeaderBytes = 10;

    private readonly RecordHeader[]? _headers = step.Repartitions ? [new(OriginHeader, Int32(partition))] : null;

    /// <summary>After a repartition, the results are out of order, so a next step that is added later needs the header too.</summary>
    private readonly bool _writesTime = step.HasNextStep || Array.Exists(step.Inputs, input => !input.IsTable && input.IsMixed);
    private readonly long _lagMs = step.LagMs;

    public List<ProducerRecord> Records { get; } = [];

    /// <summary>An estimate of the memory, which only <see cref="Clear"/> lowers.</summary>
    public long SizeBytes { get; private set; }

    public int Late { get; private set; }

    public int DeadLetters { get; private set; }

    public int Skipped { get; private set; }

    /// <summary>The number of records that a join has dropped, because its table had no row for them.</summary>
    public int Unmatched { get; set; }

    /// <summary>The cause of the first dead letter or skipped record, or null.</summary>
    public Exception? FirstError { get; private set; }

    /// <summary>Returns the source partition of a repartitioned record, or 0 if another producer has written the record.</summary>
    public static uint OriginOf(ConsumedRecord record) =>
        record.Headers is [(OriginHeader, { Length: sizeof(int) } origin), ..] ? BinaryPrimitives.ReadUInt32BigEndian(origin) : 0;

    /// <summary>Returns the value of <see cref="TimeHeader"/>, or the greatest number if the record lacks that header.</summary>
    public static long TimeOfWriter(ConsumedRecord record) => record.Headers is [.., (TimeHeader, { Length: sizeof(long) } time)]
        ? BinaryPrimitives.ReadInt64BigEndian(time)
        : long.MaxValue;

    public static bool IsMigrated(ConsumedRecord record) =>
        record.Headers is [(MigratedHeader, _), ..] or [(OriginHeader, _), (MigratedHeader, _), ..];

    public void CheckSize(RecordKey key, byte[]? value, RecordHeader[]? headers = null)
    {
        long size = key.Bytes.Length + (value?.Length ?? 0);
        foreach (var header in headers ?? []) size += HeaderBytes + Encoding.UTF8.GetByteCount(header.Key) + (header.Value?.Length ?? 0);
        if (size > maxRequestBytes - MarginBytes)
            throw new InvalidDataException($"The key and value total {size} bytes, but max.request.size is {maxRequestBytes}.");
    }

    /// <param name="timeMs">The event time of the task.</param>
    /// <param name="own">The headers of the value, or null.</param>
    public void Add(RecordKey key, byte[]? value, RecordHeader[]? own, long timestampMs, long timeMs)
    {
        CheckSize(key, value, own);
        timeMs += _lagMs; // The next step subtracts the whole lag itself.
        var headers = own is { Length: > 0 } ? [.. _headers ?? [], .. own] : _headers;
        if (_writesTime && timestampMs > timeMs) headers = [.. headers ?? [], new(TimeHeader, Int64(timeMs))];
        Add(new(step.Output, key.Bytes, ConsumedRecord.Optional(value), Headers: headers, TimestampMs: timestampMs));
    }

    public void AddLate(ConsumedRecord record, long eventTimeMs, long timeMs)
    {
        Late++;
        var reason = $"The record's event time is {RecordView.TimeOf(eventTimeMs):O}, but the step had already reached "
            + $"{RecordView.TimeOf(timeMs):O}.";
        AddDeadLetter(step.Topology.LateTopic, record, FromOrigin(new(DeadLetterReason.Late, reason), record));
    }

    /// <param name="record">The input, or without an offset the key and the state of a timer.</param>
    public void AddDeadLetter(string topic, ConsumedRecord record, Exception error, int attempts)
    {
        DeadLetters++;
        FirstError ??= error;
        var info = DeadLetterInfo.Of(error) with { DeliveryCount = attempts };
        // A timer has no input record. Its letter names no topic, so that no tool sends it into the changelog.
        info = record.Offset.IsNone ? info with { Reason = DeadLetterReason.TimerFailed } : FromOrigin(info, record);
        AddDeadLetter(topic, record, info);
    }

    public void AddSkipped(Exception error)
    {
        Skipped++;
        FirstError ??= error;
    }

    public void Truncate(int count) => Records.RemoveRange(count, Records.Count - count);

    public void Clear()
    {
        Records.Clear();
        SizeBytes = 0;
        Late = 0;
        DeadLetters = 0;
        FirstError = null;
        Skipped = 0;
        Unmatched = 0;
    }

    /// <summary>A letter gets the producer's time, because the broker may refuse the original timestamp, or delete the record at once for
    /// its age. A letter that would be too large has only the headers that say where the record is.</summary>
    private void AddDeadLetter(string topic, ConsumedRecord record, DeadLetterInfo info)
    {
        info = info with { Partition = record.Partition.Partition, Group = step.Group, TimestampMs = record.TimestampMs };
        var deadLetter = record.To(topic) with { Headers = info.ToHeaders(record.Headers, topic), Codec = null };
        Add(deadLetter.MaxBytes <= maxRequestBytes - MarginBytes ? deadLetter : new(topic, null, null, Headers: info.ToHeaders([], topic)));
        SizeBytes += DeadLetterInfo.MaxMessageLength;
    }

    private static DeadLetterInfo FromOrigin(DeadLetterInfo info, ConsumedRecord record) =>
        info with { Topic = record.Partition.Topic, Offset = record.Offset.Value };

    private void Add(in ProducerRecord record)
    {
        Records.Add(record);
        SizeBytes += RecordBytes + (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
    }

    private static byte[] Int32(int value)
    {
        var bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, value);
        return bytes;
    }

    private static byte[] Int64(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}
