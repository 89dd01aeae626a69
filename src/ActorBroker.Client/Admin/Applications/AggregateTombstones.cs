using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>Removes the aggregates of a reset step from its compacted results topic. Otherwise a table would keep the keys that the
/// rebuilt step no longer produces.</summary>
internal static class AggregateTombstones
{
    /// <summary>Only this many keys are remembered, so a key of a larger topic may get several tombstones.</summary>
    private const int MaxKeys = 1_000_000;

    public static async Task WriteAsync(KafkaClient client, StepRecord step, CancellationToken cancellation)
    {
        if (await TopicExtent.ReadAsync(client, step.Output, cancellation).ConfigureAwait(false) is null) return;
        var configs = await new AdminClient(client).DescribeConfigsAsync(ConfigResourceType.Topic, step.Output, cancellation)
            .ConfigureAwait(false);
        if (configs["cleanup.policy"].Value != "compact") return;

        var options = new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest };
        var reader = await PartitionReader.OpenAsync(client.Options, options, new(step.Output), cancellation).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        var producer = new RecordProducer(client, new ProducerOptions());
        await using var stopping = producer.ConfigureAwait(false);
        var removed = new HashSet<(int Partition, RecordKey Key)>();
        while (await reader.NextAsync(cancellation).ConfigureAwait(false) is { } records)
        {
            var partition = records.Partition.Partition;
            var deliveries = new List<Delivery>();
            foreach (var key in KeysOf(records, step.FirstResults.ElementAtOrDefault(partition)))
            {
                if (removed.Count == MaxKeys) removed.Clear();
                if (!removed.Add((partition, key))) continue;
                // If the rebuilt aggregate goes to another partition, a table prefers the newer timestamp.
                var tombstone = new ProducerRecord(step.Output, key.Bytes, Value: null, partition, TimestampMs: 0);
                deliveries.Add(await producer.SendAsync(tombstone, cancellation).ConfigureAwait(false));
            }
            foreach (var delivery in deliveries) await delivery.StoredAsync().ConfigureAwait(false);
        }
    }

    private static HashSet<RecordKey> KeysOf(FetchedRecords records, long firstResult)
    {
        var keys = new HashSet<RecordKey>();
        while (records.MoveNext())
        {
            var record = records.Current;
            if (record.HasKey && record.HasValue && record.Offset.Value >= firstResult) keys.Add(new(record.Key));
            records.Accept(record.Offset);
        }
        return keys;
    }
}
