using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>What a reset has to do with the compacted inputs and results of its steps.</summary>
internal static class CompactedTopics
{
    /// <summary>Only this many keys are remembered, so a key of a larger topic may get several tombstones.</summary>
    private const int MaxKeys = 1_000_000;

    /// <summary>Only the log itself shows whether compaction has removed records, so this reads a compacted topic.</summary>
    public static async Task<bool> HasGapsAsync(KafkaClient client, InputRecord input, TopicExtent topic, CancellationToken cancellation)
    {
        if (!await IsCompactedAsync(client, input.Topic, cancellation).ConfigureAwait(false)) return false;
        var starts = Enumerable.Range(0, topic.Starts.Length).ToDictionary(
            partition => new TopicPartition(input.Topic, partition),
            partition => new Offset(Math.Max(topic.Starts[partition], input.FirstOffsets.ElementAtOrDefault(partition))));
        var options = new ConsumerOptions { IsolationLevel = IsolationLevel.ReadUncommitted, OffsetReset = OffsetReset.None };
        var reader = await PartitionReader.OpenAsync(client.Options, options, new(input.Topic, starts) { FailsAtGaps = true }, cancellation)
            .ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        try
        {
            while (await reader.NextOrTimeoutAsync(cancellation).ConfigureAwait(false) is { } records)
                while (records.MoveNext()) records.Accept(records.Current.Offset);
            return false;
        }
        catch (OffsetGapException)
        {
            return true;
        }
    }

    /// <summary>Writes a tombstone for each key, if the topic exists and is compacted. Otherwise a table of a reset step's results would
    /// keep the keys that the rebuilt step no longer produces.</summary>
    public static async Task RemoveAllKeysAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        if (await TopicExtent.ReadAsync(client, topic, cancellation).ConfigureAwait(false) is null) return;
        if (!await IsCompactedAsync(client, topic, cancellation).ConfigureAwait(false)) return;

        var options = new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest };
        var reader = await PartitionReader.OpenAsync(client.Options, options, new(topic), cancellation).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        var producer = new RecordProducer(client, new ProducerOptions());
        await using var stopping = producer.ConfigureAwait(false);
        var removed = new HashSet<(int Partition, RecordKey Key)>();
        while (await reader.NextOrTimeoutAsync(cancellation).ConfigureAwait(false) is { } records)
        {
            var partition = records.Partition.Partition;
            var deliveries = new List<Delivery>();
            foreach (var key in KeysOf(records))
            {
                if (removed.Count == MaxKeys) removed.Clear();
                if (!removed.Add((partition, key))) continue;
                // If the rebuilt aggregate goes to another partition, a table prefers the newer timestamp.
                var tombstone = new ProducerRecord(topic, key.Bytes, Value: null, partition, TimestampMs: 0);
                deliveries.Add(await producer.SendAsync(tombstone, cancellation).ConfigureAwait(false));
            }
            foreach (var delivery in deliveries) await delivery.StoredAsync().ConfigureAwait(false);
        }
    }

    private static async Task<bool> IsCompactedAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var configs = await new AdminClient(client).DescribeConfigsAsync(ConfigResourceType.Topic, topic, cancellation)
            .ConfigureAwait(false);
        return configs["cleanup.policy"].Value?.Contains("compact", StringComparison.Ordinal) == true;
    }

    private static HashSet<RecordKey> KeysOf(FetchedRecords records)
    {
        var keys = new HashSet<RecordKey>();
        while (records.MoveNext())
        {
            var record = records.Current;
            if (record.HasKey && record.HasValue) keys.Add(new(record.Key));
            records.Accept(record.Offset);
        }
        return keys;
    }
}
