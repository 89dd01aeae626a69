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

    /// <summary>Returns the first offset of each partition whose record has this timestamp or a later one. If the range has no such
    /// record, the result is its end.</summary>
    public async Task<Dictionary<TopicPartition, Offset>> OffsetsAtAsync(long timestampMs, CancellationToken cancellation)
    {
        if (timestampMs < 0) return new(Starts); // ListOffsets can't ask for a time before 1970.
        var found = await OffsetQueries.ListAsync(
            Client, Ends.ToDictionary(end => end.Key, _ => timestampMs), cancellation, Options.IsolationLevel);
        return Ends.ToDictionary(end => end.Key, end => found[end.Key].IsNone ? end.Value : Offset.Min(found[end.Key], end.Value));
    }

    /// <summary>Reads all records of the range, each partition in its order. The partitions must belong to one topic.</summary>
    /// <exception cref="KafkaException">Retention has deleted records before they were read.</exception>
    /// <exception cref="TimeoutException">No record has arrived for <c>default.api.timeout.ms</c>.</exception>
    public async IAsyncEnumerable<ConsumedRecord> ReadAsync([EnumeratorCancellation] CancellationToken cancellation)
    {
        if (Size == 0) yield break;
        var range = new ReadRange(Starts.Keys.First().Topic, Starts) { Ends = Ends };
        var options = Options with { OffsetReset = OffsetReset.None };
        await using var reader = await PartitionReader.OpenAsync(Client.Options, options, range, cancellation);
        while (await reader.NextAsync(Client.Options.RetryTimeout, cancellation) is { } records)
            while (records.MoveNext())
            {
                var record = ConsumedRecord.Copy(records);
                records.Accept(record.Offset);
                yield return record;
            }
        if (reader.Unfinished.Count > 0) throw new TimeoutException(
            $"Timed out waiting for records from {string.Join(", ", reader.Unfinished)}");
    }
}
