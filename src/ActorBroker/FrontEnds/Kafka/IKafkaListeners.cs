using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using Akka.Actor;

namespace ActorBroker.Kafka;

/// <summary>The ports at which clients connect. They are bound first, so that their numbers are known. Connections are accepted when the
/// broker is ready, and closed by disposal.</summary>
internal interface IKafkaListeners : IAsyncDisposable
{
    /// <summary>The addresses that the broker registers. An empty host means the address that the client connected to.</summary>
    ImmutableArray<BrokerEndpoint> Endpoints { get; }

    /// <summary>The <c>host:port</c> of the first listener, for a client on this machine.</summary>
    string LocalAddress { get; }

    /// <summary>The actor that opens connections for clients in this process. <see cref="Open"/> starts it.</summary>
    IActorRef Gateway { get; }

    /// <summary>The open connections of each listener.</summary>
    IEnumerable<(string Listener, int Count)> Connections { get; }

    /// <summary>The counts of the listeners that serve single messages.</summary>
    IEnumerable<MessageCounts> Messages => [];

    void Open();
}
