using System.Net;
using ActorBroker.Configuration;
using ActorBroker.Core.Quotas;
using ActorBroker.Diagnostics;
using ActorBroker.Gateway.Remoting;
using ActorBroker.Gateway.Requests;
using ActorBroker.Modules;
using ActorBroker.Security;
using ActorBroker.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Gateway;

/// <summary>What the connections of one <see cref="AkkaListener"/> share.</summary>
/// <param name="Logins">The listener's logins, or null if peers need no login.</param>
internal sealed record GatewayParts(
    ListenerOptions Listener, BrokerOptions Options, KernelEnvironment Environment, Logins? Logins, PeerClients Clients,
    ProduceOutcomes Outcomes, ReaderSlots Readers, MemoryBudget Memory, ConnectionRegistry Connections)
{
    private readonly RepeatedEvent _refused = new(Environment.ClientTime);
    private readonly RepeatedEvent _failed = new(Environment.ClientTime);

    public ILogger Log { get; } = Environment.Logging.CreateLogger<AkkaListener>();

    public TimeProvider Time => Environment.ClientTime;

    /// <summary>Logs a fault of a peer at a limited rate, so that an attacker can't fill the log.</summary>
    public void ReportRefusal(EndPoint peer, string why)
    {
        if (_refused.Occurred(out var count)) Kafka.Log.AkkaRefused(Log, peer, Listener.Name, why.TrimEnd('.'), count);
    }

    /// <summary>Logs a fault of the gateway itself.</summary>
    public void ReportFailure(EndPoint peer, Exception cause)
    {
        if (_failed.Occurred(out var count)) Kafka.Log.GatewayFailed(Log, cause, peer, count);
    }
}

/// <summary>A program that has sent the handshake of Akka.Remote.</summary>
/// <param name="Address">The address of its socket, not the address that it has named in the handshake.</param>
/// <param name="System">The name of its actor system, which is its client id.</param>
/// <param name="CertifiedUser">The user that its certificate names, or null without a certificate.</param>
internal sealed record Peer(IPeerLink Link, IPEndPoint Address, string System, string? CertifiedUser, ConnectionStatus Status)
{
    /// <summary>Completes when the peer's actor has stopped and its clients are closed.</summary>
    public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
