using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client.Consuming;

/// <summary>A record with copies of its bytes.</summary>
internal sealed record ConsumedRecord(
    TopicPartition Partition, Offset Offset, long TimestampMs, TimestampType TimestampType, byte[]? Key, byte[]? Value,
    RecordHeader[] Headers)
{
    /// <summary>The compression of the record's batch.</summary>
    public CompressionCodec Codec { get; init; }

    /// <summary>Returns a record for another topic with the same key, value, headers and compression. Null stays null, and empty stays
    /// empty.</summary>
    public ProducerRecord To(string topic) => new(topic, Optional(Key), Optional(Value), Headers: Headers) { Codec = Codec };

    /// <summary>Returns the record as a program gets it, with the same bytes.</summary>
    public Record<byte[]> ToRecord() => new(Partition.Topic, Key, Value)
    {
        Partition = Partition.Partition,
        Offset = Offset.Value,
        Timestamp = RecordView.TimeOf(TimestampMs),
        Headers = Headers,
    };

    /// <summary>Copies the current record.</summary>
    public static ConsumedRecord Copy(FetchedRecords from)
    {
        var record = from.Current;
        return new(
            from.Partition, record.Offset, record.TimestampMs, from.TimestampType, record.HasKey ? record.Key.ToArray() : null,
            record.HasValue ? record.Value.ToArray() : null, HeadersOf(record))
        { Codec = from.Codec };
    }

    /// <summary>Copies a record that was read from a file.</summary>
    public static ConsumedRecord Copy(TopicPartition partition, in RecordView record, TimestampType timestampType) => new(
        partition, record.Offset, record.TimestampMs, timestampType, record.HasKey ? record.Key.ToArray() : null,
        record.HasValue ? record.Value.ToArray() : null, HeadersOf(record));

    public static RecordHeader[] HeadersOf(in RecordView record) => record.HeaderCount == 0 ? [] : record.Headers.ToArray();

    /// <summary>C# would convert a null array to empty bytes.</summary>
    public static ReadOnlyMemory<byte>? Optional(byte[]? bytes) => bytes is null ? default(ReadOnlyMemory<byte>?) : bytes;
}
