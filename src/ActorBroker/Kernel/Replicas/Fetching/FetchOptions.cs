using ActorBroker.Configuration;
using ActorBroker.Core.Configs;

namespace ActorBroker.Replicas.Fetching;

/// <summary>How followers fetch from their leaders. <see cref="From"/> shows the keys.</summary>
/// <param name="MaxFrameBytes">The largest valid response. It leaves room for one batch above <paramref name="ResponseBytes"/>.</param>
/// <param name="ReceiveBufferBytes">The size of the socket's receive buffer, or null for the system's default.</param>
/// <param name="Others">The listeners of the other brokers.</param>
internal sealed record FetchOptions(
    string ClientId, int PartitionBytes, int ResponseBytes, long MaxFrameBytes, int MinBytes, TimeSpan Wait, TimeSpan Backoff,
    TimeSpan SocketTimeout, int? ReceiveBufferBytes, InterBrokerOptions Others)
{
    public static FetchOptions From(BrokerSettings settings, InterBrokerOptions others) => new(
        ClientId: $"broker-{BrokerConfigs.Id.Of(settings)}-fetcher",
        PartitionBytes: BrokerConfigs.ReplicaFetchMaxBytes.Of(settings),
        ResponseBytes: BrokerConfigs.ReplicaFetchResponseMaxBytes.Of(settings),
        MaxFrameBytes: (long)BrokerConfigs.ReplicaFetchResponseMaxBytes.Of(settings) + BrokerConfigs.SocketRequestMaxBytes.Of(settings),
        MinBytes: BrokerConfigs.ReplicaFetchMinBytes.Of(settings),
        Wait: BrokerConfigs.ReplicaFetchWaitMax.Of(settings),
        Backoff: BrokerConfigs.ReplicaFetchBackoff.Of(settings),
        SocketTimeout: BrokerConfigs.ReplicaSocketTimeout.Of(settings),
        ReceiveBufferBytes: BrokerConfigs.ReplicaSocketReceiveBufferBytes.Of(settings) is var bytes && bytes > 0 ? bytes : null,
        Others: others);
}
