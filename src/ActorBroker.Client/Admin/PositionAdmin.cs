using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Reads and moves the positions of queues, exchanges and sinks.</summary>
internal sealed class PositionAdmin(KafkaClient client)
{
    /// <summary>Lists the stored positions. Those of a coordinator without a leader are missing.</summary>
    /// <param name="topic">The topic whose positions are wanted, or null for all topics.</param>
    /// <param name="maxLoadWait">How long to wait for coordinators that are loading. A coordinator can't finish loading while its partition
    /// has too few in-sync replicas.</param>
    /// <returns>The positions, and false if those of a coordinator that is still loading are missing.</returns>
    public Task<(List<DescribedPosition> Positions, bool IsComplete)> ListAsync(
        string? topic, TimeSpan maxLoadWait, CancellationToken cancellation)
    {
        var started = client.Options.Time.GetTimestamp();
        return Retry.RunAsync(client.Options, async token =>
        {
            var metadata = await client.RefreshAsync([], token);
            var positions = new List<DescribedPosition>();
            var isComplete = true;
            foreach (var broker in metadata.Response.Brokers)
            {
                var connection = await client.BrokerAsync(broker.NodeId, Purpose.General, token);
                if (!connection.Versions.Supports(ApiKey.DescribePositions)) continue; // Kafka has no such positions.
                var response = await connection.SendAsync(new DescribePositionsRequest(topic), token);
                if (response.ErrorCode is ErrorCode.CoordinatorLoadInProgress && client.Options.Time.GetElapsedTime(started) >= maxLoadWait)
                    isComplete = false;
                else KafkaException.ThrowIfError(response.ErrorCode);
                positions.AddRange(response.Positions);
            }
            // While a coordinator moves, two brokers may report its positions.
            var distinct = positions.DistinctBy(position => (position.Kind, position.Owner, position.Topic, position.Partition));
            return (distinct.ToList(), isComplete);
        }, cancellation);
    }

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
