using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>Reads what a broker has, without a consumer.</summary>
internal static class StoredTopic
{
    private const short LastVersionWithNames = 12;

    /// <summary>All records, ordered by partition and offset.</summary>
    public static async Task<List<StoredRecord>> ReadAsync(HostAndPort broker, string topic)
    {
        await using var client = new KafkaClient(new([broker]));
        var metadata = await client.RefreshAsync([topic], CancellationToken.None);
        List<StoredRecord> records = [];
        foreach (var partition in metadata.Topic(topic)?.Partitions ?? [])
            for (var next = Offset.Zero; ;)
            {
                var connection = await client.BrokerAsync(partition.LeaderId, Purpose.Fetch, CancellationToken.None);
                var request = new FetchRequest
                {
                    MaxBytes = 1 << 30,
                    Topics =
                        [new(topic, TopicId.None, [new() { Index = partition.Index, FetchOffset = next, PartitionMaxBytes = 16 << 20 }])],
                };
                var answer = (await connection.SendAsync(request, CancellationToken.None, LastVersionWithNames)).Responses[0].Partitions[0];
                KafkaException.ThrowIfError(answer.Head.ErrorCode);
                var before = next;
                foreach (var batch in new RecordBatches(answer.Records.Span))
                {
                    next = batch.Header.NextOffset;
                    using var reader = RecordBatchReader.Open(batch.Bytes, int.MaxValue);
                    foreach (var record in reader) records.Add(Read(partition.Index, record, batch.Header));
                }
                if (next == before) break;
            }
        return records;
    }

    private static StoredRecord Read(int partition, in RecordView record, in RecordBatchHeader batch)
    {
        var headers = new Dictionary<string, string>();
        foreach (var header in record.Headers) headers[Encoding.UTF8.GetString(header.Key)] = Encoding.UTF8.GetString(header.Value);
        return new(
            partition, record.HasKey ? Encoding.UTF8.GetString(record.Key) : null, Encoding.UTF8.GetString(record.Value), headers,
            $"offset {record.Offset}, producer {batch.ProducerId}, epoch {batch.ProducerEpoch}, sequence {batch.BaseSequence}");
    }
}

internal sealed record StoredRecord(int Partition, string? Key, string Value, IReadOnlyDictionary<string, string> Headers, string Origin);
