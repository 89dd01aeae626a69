using System.Text;
using System.Text.Json.Serialization;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Parquet;
using Parquet.Serialization;
using Parquet.Serialization.Attributes;

namespace ActorBroker.Sinks;

/// <summary>Encodes records as Parquet, with the columns of Spark's source for Kafka. Only this class uses Parquet.Net, so a broker loads
/// that library with its first such file.</summary>
internal static class ParquetFile
{
    public static ReadOnlyMemory<byte> Of(TopicPartition source, IEnumerable<RecordCopy> records)
    {
        using var bytes = new MemoryStream();
        var options = new ParquetOptions { CompressionMethod = CompressionMethod.Snappy };
        // A stream in memory never waits, so the task is complete when the call returns.
        ParquetSerializer.SerializeAsync(records.Select(record => RowOf(source, record.View)), bytes, options).GetAwaiter().GetResult();
        return bytes.GetBuffer().AsMemory(0, (int)bytes.Length);
    }

    private static Row RowOf(TopicPartition source, in RecordView record)
    {
        List<Header> headers = [];
        foreach (var header in record.Headers)
            headers.Add(new() { Key = Encoding.UTF8.GetString(header.Key), Value = header.HasValue ? header.Value.ToArray() : null });
        var isTime = record.TimestampMs >= 0 && record.Timestamp.ToUnixTimeMilliseconds() == record.TimestampMs;
        return new()
        {
            Topic = source.Topic,
            Partition = source.Partition,
            Offset = record.Offset.Value,
            Timestamp = isTime ? record.Timestamp.UtcDateTime : null,
            Key = record.HasKey ? record.Key.ToArray() : null,
            Value = record.HasValue ? record.Value.ToArray() : null,
            Headers = headers,
        };
    }

    private sealed class Row
    {
        [JsonPropertyName("topic")]
        public required string Topic { get; init; }

        [JsonPropertyName("partition")]
        public int Partition { get; init; }

        [JsonPropertyName("offset")]
        public long Offset { get; init; }

        /// <summary>The time, or null if the record has none or one after the year 9999.</summary>
        [JsonPropertyName("timestamp")]
        [ParquetTimestamp(ParquetTimestampResolution.Milliseconds, useLogicalTimestamp: true, isAdjustedToUTC: true)]
        public DateTime? Timestamp { get; init; }

        [JsonPropertyName("key")]
        public byte[]? Key { get; init; }

        [JsonPropertyName("value")]
        public byte[]? Value { get; init; }

        [JsonPropertyName("headers")]
        public required List<Header> Headers { get; init; }
    }

    private sealed class Header
    {
        [JsonPropertyName("key")]
        public required string Key { get; init; }

        [JsonPropertyName("value")]
        public byte[]? Value { get; init; }
    }
}
