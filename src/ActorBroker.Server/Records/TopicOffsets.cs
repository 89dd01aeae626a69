using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Records;

/// <summary>The committed offsets of a topic at one time, for the partitions whose leaders respond.</summary>
/// <param name="Ends">The last stable offsets, so that an open transaction makes no reader wait.</param>
/// <param name="Unavailable">The partitions that can't be read now.</param>
/// <param name="InTransaction">The partitions in which an open transaction hides the records from the last stable offset on.</param>
internal sealed record TopicOffsets(
    KafkaClient Client, Dictionary<TopicPartition, long> Starts, Dictionary<TopicPartition, long> Ends, List<TopicPartition> Unavailable,
    List<TopicPartition> InTransaction)
{
    /// <summary>How long to wait for a leader that is new or has just failed. A person is waiting for the result.</summary>
    private static readonly TimeSpan LeaderWait = TimeSpan.FromSeconds(5);

    /// <param name="partitions">The wanted partitions, or null for all.</param>
    /// <exception cref="KafkaException">The topic or a partition does not exist, or the user may not describe the topic.</exception>
    public static async Task<TopicOffsets> ReadAsync(
        KafkaClient client, string topic, IReadOnlyCollection<int>? partitions, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).RequireAsync(topic, cancellation);
        foreach (var missing in (partitions ?? []).Where(index => index < 0 || index >= metadata.Partitions.Length))
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' has no partition {missing}.");
        var wanted = metadata.Partitions.Where(each => partitions?.Contains(each.Index) ?? true).ToList();
        var parts = await Task.WhenAll(wanted.Where(each => !each.LeaderId.IsNone)
            .GroupBy(each => each.LeaderId, each => new TopicPartition(topic, each.Index)).Select(led => OfLeaderAsync([.. led])));
        var starts = parts.SelectMany(part => part.Starts).ToDictionary();
        var ends = parts.SelectMany(part => part.Ends).ToDictionary();
        return new(
            client, starts, ends, [.. wanted.Select(each => new TopicPartition(topic, each.Index)).Except(ends.Keys)],
            [.. parts.SelectMany(part => part.HighWatermarks).Where(each => each.Value > ends[each.Key]).Select(each => each.Key)]);

        async Task<LeaderOffsets> OfLeaderAsync(TopicPartition[] led)
        {
            using var timeout = new CancellationTokenSource(LeaderWait, client.Options.Time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            try
            {
                // The high watermarks come first, so that records that arrive meanwhile don't look like an open transaction.
                return new(
                    await ListAsync(client, led, OffsetQueries.Latest, either.Token, IsolationLevel.ReadUncommitted),
                    await ListAsync(client, led, OffsetQueries.Earliest, either.Token),
                    await ListAsync(client, led, OffsetQueries.Latest, either.Token));
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                return new([], [], []); // The caller names these partitions as unavailable.
            }
        }
    }

    /// <summary>Returns the offset of a place in each available partition, within its log.</summary>
    /// <param name="otherwise">The offsets for the partitions that a list of offsets does not name.</param>
    public async Task<Dictionary<TopicPartition, long>> ResolveAsync(
        ScanBound bound, Dictionary<TopicPartition, long> otherwise, CancellationToken cancellation)
    {
        var byTime = bound.Timestamp switch
        {
            null => null,
            _ when bound.Offsets is not null => null,
            OffsetQueries.Earliest => Starts,
            OffsetQueries.Latest => Ends,
            { } timeMs => await ListAsync(Client, Ends.Keys, timeMs, cancellation),
        };
        return Ends.Keys.ToDictionary(id => id, id => Math.Min(Math.Max(OffsetIn(id), Starts[id]), Ends[id]));

        long OffsetIn(TopicPartition id) =>
            byTime is not null ? (byTime[id] < 0 ? Ends[id] : byTime[id]) // No record is that new.
            : bound.Offset ?? bound.Offsets!.GetValueOrDefault(id.Partition, otherwise[id]);
    }

    private static async Task<Dictionary<TopicPartition, long>> ListAsync(
        KafkaClient client, IEnumerable<TopicPartition> partitions, long timestamp, CancellationToken cancellation,
        IsolationLevel isolation = IsolationLevel.ReadCommitted)
    {
        var wanted = partitions.ToDictionary(id => id, _ => timestamp);
        var found = await OffsetQueries.ListAsync(client, wanted, cancellation, isolation);
        return found.ToDictionary(each => each.Key, each => each.Value.Value);
    }

    private sealed record LeaderOffsets(
        Dictionary<TopicPartition, long> HighWatermarks, Dictionary<TopicPartition, long> Starts, Dictionary<TopicPartition, long> Ends);
}
