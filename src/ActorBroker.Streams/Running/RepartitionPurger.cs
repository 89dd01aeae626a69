using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

/// <summary>Deletes the repartitioned records that all steps have committed (KIP-204).</summary>
/// <remarks><c>retention.consumed</c> would lose records, because it does not wait for a step that has no offsets yet.</remarks>
internal sealed class RepartitionPurger(Topology topology, ClientOptions options, ILogger log)
{
    /// <summary>The groups of the steps that read each repartitioned topic.</summary>
    private readonly ILookup<string, string> _readers = topology.Steps
        .SelectMany(step => step.Inputs.Where(input => input.Writer is { Repartitions: true }), (step, input) => (input.Topic, step.Group))
        .ToLookup(reader => reader.Topic, reader => reader.Group);

    /// <summary>Purges after each interval, until the cancellation.</summary>
    public async Task RunAsync(TimeSpan interval, CancellationToken stop)
    {
        interval = TimeSpan.FromMilliseconds(Math.Min(interval.Ms(), int.MaxValue)); // A timer refuses much longer times.
        while (_readers.Count > 0 && !stop.IsCancellationRequested)
            try
            {
                await Task.Delay(interval, options.Time, stop).ConfigureAwait(false);
                await PurgeAsync(stop).ConfigureAwait(false);
            }
            catch (Exception e) // The steps do not depend on the deletion, and the next purge repeats it.
            {
                if (!stop.IsCancellationRequested) Log.NotPurged(log, topology.ApplicationId, e.Message);
            }
    }

    /// <exception cref="KafkaException">A broker has refused a request.</exception>
    public async Task PurgeAsync(CancellationToken cancellation)
    {
        var client = new KafkaClient(options);
        await using var disconnecting = client.ConfigureAwait(false);
        var consumed = await ConsumedAsync(client, cancellation).ConfigureAwait(false);
        var metadata = await new TopicAdmin(client).ListAsync([.. _readers.Select(topic => topic.Key)], cancellation).ConfigureAwait(false);
        await Task.WhenAll(consumed.GroupBy(each => metadata.LeaderOf(each.Key)).Where(led => !led.Key.IsNone)
            .Select(led => DeleteAsync(client, led.Key, led, cancellation))).ConfigureAwait(false);
    }

    /// <summary>Returns the lowest offset of the readers of each partition. All groups of the application count, because during an upgrade
    /// other instances may have more steps.</summary>
    private async Task<Dictionary<TopicPartition, Offset>> ConsumedAsync(KafkaClient client, CancellationToken cancellation)
    {
        var offsets = new Dictionary<(string Group, TopicPartition Partition), Offset>();
        foreach (var group in await new GroupAdmin(client).ListAsync(cancellation).ConfigureAwait(false))
        {
            if (!group.GroupId.StartsWith($"{topology.ApplicationId}-", StringComparison.Ordinal)) continue;
            var committed = await ShareGroupOffsets.FetchAsync(new(client, group.GroupId), null, cancellation).ConfigureAwait(false);
            foreach (var (partition, offset) in committed)
                if (_readers.Contains(partition.Topic)) offsets[(group.GroupId, partition)] = offset;
        }
        var active = offsets.Keys.ToLookup(key => key.Partition.Topic, key => key.Group);
        return offsets.Keys.Select(key => key.Partition).Distinct().ToDictionary(
            partition => partition,
            partition => _readers[partition.Topic].Union(active[partition.Topic])
                .Select(group => offsets.GetValueOrDefault((group, partition), Offset.Zero)).Aggregate(Offset.Min));
    }

    private async Task DeleteAsync(
        KafkaClient client, BrokerId leader, IEnumerable<KeyValuePair<TopicPartition, Offset>> consumed, CancellationToken cancellation)
    {
        var topics = consumed.GroupBy(each => each.Key.Topic, each => new DeleteRecordsRequest.Partition(each.Key.Partition, each.Value))
            .Select(topic => new DeleteRecordsRequest.Topic(topic.Key, [.. topic]));
        var connection = await client.BrokerAsync(leader, Purpose.General, cancellation).ConfigureAwait(false);
        var request = new DeleteRecordsRequest([.. topics], (int)options.RequestTimeout.Ms()) { AsOwner = true };
        var response = await connection.SendAsync(request, cancellation).ConfigureAwait(false);
        foreach (var topic in response.Topics)
            foreach (var partition in topic.Partitions)
                KafkaException.ThrowIfError(
                    partition.ErrorCode, $"Failed to delete records from '{topic.Name}': {ErrorTexts.SentenceOf(partition.ErrorCode)}");
    }
}
