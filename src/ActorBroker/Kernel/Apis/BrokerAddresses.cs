using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Security;

namespace ActorBroker.Apis;

/// <summary>The addresses of brokers in responses.</summary>
internal static class BrokerAddresses
{
    /// <summary>The broker's address on the listener to which the client connected.</summary>
    public static (string Host, int Port) Of(BrokerImage broker, ClientConnection client)
    {
        var endpoint = broker.EndpointFor(client.Listener);
        if (endpoint is null) return ("", 0);
        // The listener is on all interfaces and has no advertised address. The address that the client used works for this client.
        return (endpoint.Host.Length == 0 ? client.LocalAddress : endpoint.Host, endpoint.Port);
    }

    /// <summary>The broker that clients see as the controller: the broker on which the controller runs, or this broker if that broker
    /// serves no clients. Each broker accepts requests for the controller, so a client may use any of them, for example after the
    /// controller has moved.</summary>
    public static BrokerId Controller(MetadataCache metadata, BrokerId self) =>
        metadata.Shown.Brokers.GetValueOrDefault(metadata.Controller) is { IsFenced: false, IsOnlyController: false } broker
            ? broker.Id
            : self;

    /// <summary>Returns the replicas whose broker does not serve, or whose storage has failed.</summary>
    public static BrokerId[] Offline(PartitionImage partition, MetadataImage image) =>
        [.. partition.Replicas.Where(r => !image.IsServing(r) || partition.Offline.Contains(r))];
}
