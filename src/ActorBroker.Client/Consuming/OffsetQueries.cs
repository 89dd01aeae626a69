using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>Requests offsets by timestamp from the leaders of partitions (ListOffsets).</summary>
internal static class OffsetQueries
{
    /// <summary>The special timestamps by which ListOffsets asks for the log end offset and the log start offset.</summary>
    public const long Latest = -1;
    public const long Earliest = -2;

    /// <param name="wanted">A timestamp, <see cref="Latest"/> or <see cref="Earliest"/> for each partition.</param>
    /// <returns>The offset of the first record at or after the timestamp, or <see cref="Offset.None"/> if there is none.</returns>
    /// <exception cref="KafkaException">A partition does not exist, or has had no leader until the retries ended.</exception>
    public static async Task<Dictionary<TopicPartition, Offset>> ListAsync(
        KafkaClient client,
        IReadOnlyDictionary<TopicPartition, long> wanted,
        CancellationToken cancellation,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted)
    {
        if (wanted.Count == 0) return [];
        var topics = wanted.Keys.Select(p => p.Topic).Distinct().ToArray();
        return await Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync(topics, token);
            foreach (var topic in topics) metadata.RequireTopic(topic);
            var parts = await Task.WhenAll(wanted.GroupBy(w => metadata.LeaderOf(w.Key))
                .Select(byLeader => RequestAsync(client, byLeader.Key, byLeader, isolation, token)));
            return parts.SelectMany(p => p).ToDictionary();
        }, cancellation);
    }

    /// <summary>Sends one request to a leader, without retries.</summary>
    /// <returns>The answer for each partition, which may be an error.</returns>
    public static async Task<IEnumerable<(TopicPartition Id, ListOffsetsResponse.Partition Answer)>> AtLeaderAsync(
        KafkaClient client, BrokerId leader, IEnumerable<KeyValuePair<TopicPartition, long>> wanted, CancellationToken cancellation,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted, bool needsConfirmedLeader = false)
    {
        var request = new ListOffsetsRequest
        {
            NeedsConfirmedLeader = needsConfirmedLeader,
            IsolationLevel = isolation,
            TimeoutMs = (int)client.Options.RequestTimeout.TotalMilliseconds,
            Topics = [.. wanted.GroupBy(w => w.Key.Topic).Select(topic => new ListOffsetsRequest.Topic(
                topic.Key, [.. topic.Select(w => new ListOffsetsRequest.Partition(w.Key.Partition, Epoch.None, w.Value))]))],
        };
        var response = await (await client.BrokerAsync(leader, Purpose.General, cancellation)).SendAsync(request, cancellation);
        return response.Topics.SelectMany(t => t.Partitions, (t, p) => (new TopicPartition(t.Name, p.Index), p));
    }

    private static async Task<Dictionary<TopicPartition, Offset>> RequestAsync(
        KafkaClient client, BrokerId leader, IEnumerable<KeyValuePair<TopicPartition, long>> wanted, IsolationLevel isolation,
        CancellationToken cancellation)
    {
        if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{wanted.First().Key} has no leader");
        var offsets = new Dictionary<TopicPartition, Offset>();
        foreach (var (id, answer) in await AtLeaderAsync(client, leader, wanted, cancellation, isolation))
        {
            KafkaException.ThrowIfError(answer.ErrorCode, $"{id}: {ErrorTexts.SentenceOf(answer.ErrorCode)}");
            offsets[id] = answer.Offset;
        }
        return offsets;
    }
}
