using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Gateway.Requests;

/// <summary>Sends requests about one partition to its leader.</summary>
internal static class Leaders
{
    /// <summary>Fails at once for a partition that does not exist. A change of the partition's leader is no reason to fail.</summary>
    /// <exception cref="KafkaException">The partition does not exist, or the peer may not describe it.</exception>
    public static async Task RequireAsync(this KafkaClient client, TopicPartition partition, CancellationToken cancellation)
    {
        if (client.Metadata.Partition(partition) is not null) return;
        var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync([partition.Topic], token), cancellation)
            .ConfigureAwait(false);
        metadata.RequireTopic(partition.Topic);
        if (metadata.Partition(partition) is null)
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition,
                $"Topic '{partition.Topic}' has no partition {partition.Partition}");
    }

    /// <summary>Retries a request with new metadata until it succeeds, fails permanently, or times out.</summary>
    /// <inheritdoc cref="RequireAsync"/>
    public static async Task<T> AtLeaderAsync<T>(
        this KafkaClient client, TopicPartition partition, Purpose purpose, Func<BrokerConnection, CancellationToken, Task<T>> send,
        CancellationToken cancellation)
    {
        await client.RequireAsync(partition, cancellation).ConfigureAwait(false);
        var attempts = 0;
        return await Retry.RunAsync(client.Options, async token =>
        {
            var metadata = attempts++ == 0 ? client.Metadata : await client.RefreshAsync([partition.Topic], token).ConfigureAwait(false);
            if (metadata.Topic(partition.Topic)
                is { ErrorCode: ErrorCode.UnknownTopicOrPartition or ErrorCode.TopicAuthorizationFailed } gone)
                throw Failures.Of((Messages.GatewayError)gone.ErrorCode,
                    $"Topic '{partition.Topic}' was deleted or is no longer accessible.");
            if (metadata.LeaderOf(partition) is not { IsNone: false } leader) throw new KafkaException(ErrorCode.LeaderNotAvailable);
            return await send(await client.BrokerAsync(leader, purpose, token).ConfigureAwait(false), token).ConfigureAwait(false);
        }, cancellation).ConfigureAwait(false);
    }
}
