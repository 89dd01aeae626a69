using ActorBroker.Client.Connections;
using ActorBroker.Core.Security;
using ActorBroker.Kafka;
using Akka.Actor;

namespace ActorBroker.InProcess;

/// <summary>Connects clients in the broker's process.</summary>
internal sealed class InProcessGateway : ReceiveActor
{
    private const string Client = "this process", ClientHost = "127.0.0.1";

    /// <param name="host">Together with <paramref name="port"/>, the broker's address for these clients.</param>
    public static Props Props(ClientConnections connections, string host, int port) =>
        Akka.Actor.Props.Create(() => new InProcessGateway(connections, host, port));

    public InProcessGateway(ClientConnections connections, string host, int port) =>
        Receive<InProcessConnector.Open>(open =>
        {
            var client = open.Address ?? Client;
            var clientHost = open.Address ?? ClientHost;
            if (connections.LimitFor(client, clientHost) is { } limit)
                Sender.Tell(new InProcessConnector.Refused($"The broker has too many connections ({limit})."));
            else
            {
                connections.Serve(new InProcessSocket(open.Stream, PrincipalOf(open), open.Throttled), client, clientHost, host);
                Sender.Tell(new InProcessConnector.Opened(host, port));
            }
        });

    private static KafkaPrincipal? PrincipalOf(InProcessConnector.Open open) =>
        open.IsBroker ? KafkaPrincipal.Broker : open.User is { } user ? new(KafkaPrincipal.User, user) : null;
}
