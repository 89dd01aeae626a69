using System.Diagnostics.Metrics;
using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Modules;

/// <summary>A service or a feature, as hosting sees it. It gets what it needs from lower layers through its constructor.</summary>
internal interface IBrokerModule
{
    /// <summary>Starts the module's actors. The guardian calls it once, before the broker has any metadata or replica.</summary>
    void Start(IBrokerActors actors)
    {
    }

    /// <summary>Creates the handlers of the module's Kafka APIs.</summary>
    IEnumerable<IApiHandler> CreateHandlers() => [];

    void AddMetrics(Meter meter)
    {
    }
}

/// <summary>Starts actors below <c>/user/broker</c>. The broker stops when one of them stops. Use it only during
/// <see cref="IBrokerModule.Start"/>.</summary>
internal interface IBrokerActors
{
    /// <param name="name">Other brokers find the actor by this name, so it must stay the same in each release.</param>
    IActorRef Start(Props props, string name);

    /// <summary>Starts an actor that receives each new <see cref="MetadataImage"/>.</summary>
    /// <inheritdoc cref="Start"/>
    IActorRef StartWithMetadata(Props props, string name);

    /// <summary>Returns a lookup of the actor with this name on any broker, which gives null if the broker's node is unknown. The lookup is
    /// thread-safe, and stays valid.</summary>
    Func<BrokerId, ICanTell?> PeersOf(string name);
}
