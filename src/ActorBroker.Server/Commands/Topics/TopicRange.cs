using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The records that some partitions have at one moment, for commands that read to the end. With <c>read_committed</c> the end is
/// the last stable offset, so an open transaction can't make a command wait.</summary>
internal sealed record TopicRange(
    KafkaClient Client, ConsumerOptions Options, Dictionary<TopicPartition, Offset> Starts, Dictionary<TopicPartition, Offset> Ends)
{
    private static readonly TimeSpan PollTime = TimeSpan.FromMilliseconds(50);

    /// <summary>The number of offsets, which includes those of markers and of aborted or compacted records.</summary>
    public long Size => Ends.Sum(end => Math.Max(0, end.Value - Starts[end.Key]));

    /// <exception cref="KafkaException">The topic does not exist.</exception>
    public static async Task<TopicRange> OfAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        await new TopicAdmin(client).ListAsync([topic], cancellation);
        return await OfAsync(
            client, TopicLookup.PartitionsOf(client, topic), new(client.Options.Settings) { GroupId = null }, cancellation);
    }

    public static async Task<TopicRange> OfAsync(
        KafkaClient client, List<TopicPartition> partitions, ConsumerOptions options, CancellationToken cancellation)
    {
        return new(client, options, await ListAsync(OffsetQueries.Earliest), await ListAsync(OffsetQueries.Latest));

        Task<Dictionary<TopicPartition, Offset>> ListAsync(long timestamp) =>
            OffsetQueries.ListAsync(client, partitions.ToDictionary(p => p, _ => timestamp), cancellation, options.IsolationLevel);
    }

    /// <summary>Reads all records of the range, each partition in its order.</summary>
    /// <exception cref="KafkaException">Retention has deleted records before they were read.</exception>
    /// <exception cref="TimeoutException">No record has arrived for <c>default.api.timeout.ms</c>.</exception>
    public async IAsyncEnumerable<ConsumedRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        var left = Starts.Where(start => start.Value < Ends[start.Key]).ToDictionary();
        if (left.Count == 0) yield break;
        var time = Client.Options.Time;
        await using var consumer = new RecordConsumer(Client, Options with { OffsetReset = OffsetReset.None });
        await consumer.AssignAsync(left, cancellation);
        for (var movedAt = time.GetTimestamp(); left.Count > 0;)
        {
            foreach (var record in await consumer.PollAsync(PollTime, cancellation))
                if (record.Offset < Ends[record.Partition]) yield return record;

            // The position also passes markers and aborted records, with which a partition may end.
            foreach (var (partition, position) in consumer.Partitions.Offsets(p => p.Position > left[p.Id] ? p.Position : Offset.None))
            {
                (left[partition], movedAt) = (position, time.GetTimestamp());
                if (position < Ends[partition]) continue;
                left.Remove(partition);
                consumer.Partitions.Remove([partition]);
            }
            if (time.GetElapsedTime(movedAt) > Client.Options.RetryTimeout)
                throw new TimeoutException($"The records of {string.Join(", ", left.Keys)} do not arrive");
        }
    }
}
