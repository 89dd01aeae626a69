using ActorBroker.Messages.Wire;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Remote.Transport;

namespace ActorBroker.Gateway.Remoting;

/// <summary>Passes connections from an <see cref="AkkaListener"/> to Akka.Remote, and never connects to a peer. It is configured in
/// reference.conf.</summary>
/// <remarks>Akka's own transport would need its own port, at which any process on this machine could bypass the allow-list.</remarks>
internal sealed class GatewayTransport : Transport
{
    public static readonly Address OwnAddress = new("tcp", PeerPaths.SystemName, PeerPaths.OwnHost, PeerPaths.Port);

    /// <summary>Akka calls this constructor.</summary>
    public GatewayTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = OwnAddress.Protocol;
        MaximumPayloadBytes = 2 * Frames.MaxBytes;
    }

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() =>
        Task.FromResult((OwnAddress, System.Settings.Setup.Get<TransportSetup>().Value.Listener));

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<AssociationHandle> Associate(Address remoteAddress) =>
        Task.FromException<AssociationHandle>(new InvalidAssociationException("The connection to the peer is closed."));

    public override Task<bool> Shutdown() => Task.FromResult(true);
}

/// <summary>Gives the creator of an actor system access to its <see cref="GatewayTransport"/>.</summary>
internal sealed class TransportSetup : Setup
{
    /// <summary>Akka.Remote completes it with the receiver of new connections.</summary>
    public TaskCompletionSource<IAssociationEventListener> Listener { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
