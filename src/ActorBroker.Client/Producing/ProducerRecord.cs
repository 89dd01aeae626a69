using System.Buffers;
using System.Diagnostics;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Producing;

/// <summary>A record to send. The producer copies its bytes before <see cref="RecordProducer.SendAsync"/> returns.</summary>
/// <param name="Key">The key, or null for no key. Note that C# converts a null <c>byte[]</c> to an empty key.</param>
/// <param name="Partition">The partition, or null to let the partitioner choose.</param>
/// <param name="TimestampMs">The timestamp, or null for the producer's clock.</param>
internal readonly record struct ProducerRecord(
    string Topic, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value, int? Partition = null, RecordHeader[]? Headers = null,
    long? TimestampMs = null)
{
    /// <summary>The compression of the record's batch, or null for the producer's <c>compression.type</c>.</summary>
    public CompressionCodec? Codec { get; init; }

    public OptionalBytes KeyBytes => Optional(Key);

    public OptionalBytes ValueBytes => Optional(Value);

    /// <summary>The maximum size of the record in a batch.</summary>
    public long MaxBytes => RecordBatchBuilder.MaxBytesOf(KeyBytes, ValueBytes, Headers);

    /// <summary>Returns the record with its own copy of the key and the value.</summary>
    public ProducerRecord Copy() => this with { Key = Copy(Key), Value = Copy(Value) };

    /// <summary>Serializes a record. Its bytes are valid as long as those of the buffer.</summary>
    /// <param name="activity">The record's trace, or null for the caller's trace.</param>
    public static ProducerRecord Of<T>(Record<T> record, ISerializer<T> serializer, ArrayBufferWriter<byte> buffer, Activity? activity)
    {
        if (record.Value is not null) serializer.Serialize(record.Value, buffer);
        return Of(record, buffer, record.Headers, activity);
    }

    /// <summary>Serializes a record into bytes of its own.</summary>
    /// <inheritdoc cref="Of{T}(Record{T}, ISerializer{T}, ArrayBufferWriter{byte}, Activity?)" path="/param"/>
    public static async Task<ProducerRecord> OfAsync<T>(
        Record<T> record, IAsyncSerializer<T> serializer, Activity? activity, CancellationToken cancellation)
    {
        var buffer = new ArrayBufferWriter<byte>();
        var headers = record.Headers.ToList();
        if (record.Value is not null)
            await serializer.SerializeAsync(record.Value, buffer, record.Topic, headers, cancellation).ConfigureAwait(false);
        return Of(record, buffer, headers, activity);
    }

    private static ProducerRecord Of<T>(
        Record<T> record, ArrayBufferWriter<byte> value, IReadOnlyList<RecordHeader> headers, Activity? activity)
    {
        ReadOnlyMemory<byte>? none = null; // The literal null would become empty bytes.
        return new(
            record.Topic,
            record.Key?.Bytes,
            record.Value is null ? none : value.WrittenMemory,
            record.Partition,
            ProducerTraces.Headers(record.Timing?.AddTo(headers) ?? headers, activity),
            record.Timestamp?.ToUnixTimeMilliseconds());
    }

    private static ReadOnlyMemory<byte>? Copy(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? some.ToArray() : bytes;

    private static OptionalBytes Optional(ReadOnlyMemory<byte>? bytes) =>
        bytes is { } some ? OptionalBytes.FromSpan(some.Span) : OptionalBytes.Null;
}
