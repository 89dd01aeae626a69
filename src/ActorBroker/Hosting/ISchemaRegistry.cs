using ActorBroker.Client.Connections;
using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Modules;

namespace ActorBroker.Hosting;

internal delegate ISchemaRegistry CreateSchemaRegistry(BrokerParts parts, IController controller);

/// <summary>The schema registry, which the ActorBroker.SchemaRegistry package supplies. It exists only if the broker has a listener for it.
/// The listeners open and dispose it, because it is their client.</summary>
internal interface ISchemaRegistry : IBrokerModule, IAsyncDisposable
{
    Appending.ISchemaValidator Validator { get; }

    Sinks.ISinkSchemas SinkSchemas { get; }

    /// <exception cref="System.Net.Sockets.SocketException">The address is in use, or does not belong to this machine.</exception>
    IClientListener Bind(ListenerParts parts);

    /// <summary>Starts loading the schemas in the background.</summary>
    /// <param name="own">The options of a client that acts as this broker.</param>
    void Open(ClientOptions own);
}
