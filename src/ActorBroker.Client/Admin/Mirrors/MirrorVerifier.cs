using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Has the leader of each mirrored partition compare it with the source.</summary>
internal sealed class MirrorVerifier(KafkaClient client, MirrorInfo mirror)
{
    /// <summary>Longer than the 25 seconds for which a broker waits for the source.</summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);

    public async Task<MirrorVerification> RunAsync(CancellationToken cancellation)
    {
        string[] topics = [.. mirror.Topics.Select(topic => topic.Name)];
        var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync(topics, token), cancellation);
        var partitions = mirror.Topics.SelectMany(topic => topic.Partitions, (topic, p) => new TopicPartition(topic.Name, p.Partition));
        // A broker serves a connection's requests one at a time, so only different leaders can work in parallel.
        var results = await Task.WhenAll(partitions.GroupBy(metadata.LeaderOf).Select(async led =>
        {
            List<PartitionVerification> verified = [];
            foreach (var partition in led) verified.Add(await VerifyAsync(partition, cancellation));
            return verified;
        }));
        var all = results.SelectMany(ofLeader => ofLeader);
        return new([.. all.OrderBy(each => each.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition)]);
    }

    private async Task<PartitionVerification> VerifyAsync(TopicPartition partition, CancellationToken cancellation)
    {
        var request = new VerifyMirrorRequest(mirror.Name, partition.Topic, partition.Partition, Offset.Zero, ToOffset: Offset.None);
        var identical = 0L;
        var compacted = 0L;
        while (true)
        {
            var response = await Retry.RunAsync(client.Options, token => AskLeaderAsync(partition, request, token), cancellation);
            identical += response.IdenticalBatches;
            compacted += response.CompactedBatches;
            if (IsLast(response))
            {
                long? ahead = response.Difference is null ? Math.Max(response.SourceEndOffset - response.ToOffset, 0) : null;
                return new(partition.Topic, partition.Partition, identical, compacted, ahead, response.Difference);
            }
            request = request with { FromOffset = response.NextOffset, ToOffset = response.ToOffset };
        }
    }

    private async Task<VerifyMirrorResponse> AskLeaderAsync(
        TopicPartition partition, VerifyMirrorRequest request, CancellationToken cancellation)
    {
        var metadata = await client.RefreshAsync([partition.Topic], cancellation);
        metadata.RequireTopic(partition.Topic);
        var leader = metadata.LeaderOf(partition);
        if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable, $"Partition '{partition}' has no leader.");

        var connection = await client.BrokerAsync(leader, Purpose.Management, cancellation);
        var response = await connection.SendAsync(request, cancellation, timeout: RequestTimeout);
        KafkaException.ThrowIfError(
            response.ErrorCode,
            $"Can't verify partition '{partition}'. {response.ErrorMessage ?? ErrorTexts.SentenceOf(response.ErrorCode)}");
        // As a retriable error, a lack of progress is bounded by the client's timeout.
        return IsLast(response) || response.NextOffset > request.FromOffset
            ? response
            : throw new KafkaException(
                ErrorCode.OffsetNotAvailable, $"The comparison of partition '{partition}' is stuck at offset {request.FromOffset}.");
    }

    private static bool IsLast(VerifyMirrorResponse response) =>
        response.Difference is not null || response.NextOffset >= response.ToOffset;
}
