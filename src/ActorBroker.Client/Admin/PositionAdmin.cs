using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Reads and moves the positions of queues, exchanges and sinks.</summary>
internal sealed class PositionAdmin(KafkaClient client)
{
    /// <summary>Lists the stored positions. Those of a coordinator without a leader are missing.</summary>
    /// <param name="topic">The topic whose positions are wanted, or null for all topics.</param>
    public Task<List<DescribedPosition>> ListAsync(string? topic, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([], token);
            var positions = new List<DescribedPosition>();
            foreach (var broker in metadata.Response.Brokers)
            {
                var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
                if (!connection.Versions.Supports(ApiKey.DescribePositions)) continue; // An older broker has no such positions.
                var response = await connection.SendAsync(new DescribePositionsRequest(topic), token);
                KafkaException.ThrowIfError(response.ErrorCode);
                positions.AddRange(response.Positions);
            }
            // While a coordinator moves, two brokers may report its positions.
            return positions.DistinctBy(position => (position.Kind, position.Owner, position.Topic, position.Partition)).ToList();
        }, cancellation);

    /// <exception cref="KafkaException">The owner does not exist, or the log does not have the offset.</exception>
    public Task ResetAsync(OwnerKind kind, string owner, TopicPartition partition, Offset offset, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            var leader = (await client.RefreshAsync([partition.Topic], token)).LeaderOf(partition);
            if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{partition} has no leader");
            var connection = await client.BrokerAsync(leader, Purpose.General, token);
            var response = await connection.SendAsync(
                new ResetPositionRequest(kind, owner, partition.Topic, partition.Partition, offset), token);
            KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
            return response;
        }, cancellation);
}
