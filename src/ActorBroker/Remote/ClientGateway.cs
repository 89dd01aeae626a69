using System.Globalization;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Actors;
using Akka.Actor;

namespace ActorBroker.Remote;

/// <summary>Opens sessions for clients over Akka.Remote. Each one is a connection as over TCP, with the same limits.</summary>
internal sealed class ClientGateway : ReceiveActor
{
    /// <summary>Received bytes of a session that may wait until the broker reads them.</summary>
    private const int WindowBytes = 1 << 20;

    /// <summary>Sent bytes that may wait in the broker's memory until a client takes them.</summary>
    private const int MaxClientWindowBytes = 16 << 20;

    /// <summary>A client needs a few for each broker. Sessions cost memory before their client has logged in.</summary>
    private const int MaxSessionsOfConnection = 1000;

    private readonly ClientConnections _sessions;
    private readonly Func<Address, SocketAssociation?> _find;

    /// <param name="find">Finds the connection of a client.</param>
    public static Props Props(ClientConnections sessions, Func<Address, SocketAssociation?> find) =>
        Akka.Actor.Props.Create(() => new ClientGateway(sessions, find));

    public ClientGateway(ClientConnections sessions, Func<Address, SocketAssociation?> find)
    {
        (_sessions, _find) = (sessions, find);
        Receive<Session.Open>(Open);
    }

    private void Open(Session.Open open)
    {
        var address = Sender.Path.Address;
        if (_find(address) is not { } connection) return; // It was lost. The client repeats the message.
        var (name, host) = (address.ToString(), connection.RemoteHost);
        if (open.MinVersion > Session.Version || open.MaxVersion < Session.Version)
        {
            Sender.Tell(new Session.Refused(open.Id, ErrorCode.UnsupportedVersion, string.Create(
                CultureInfo.InvariantCulture,
                $"The client supports the versions {open.MinVersion} to {open.MaxVersion} of sessions, the broker only {Session.Version}.")));
        }
        else if (open.WindowBytes > MaxClientWindowBytes)
            Sender.Tell(new Session.Refused(open.Id, ErrorCode.InvalidRequest, "The window of the session is too large."));
        else if (connection.HasSession(open.Id)) // The new stream would replace the other one, which then would never end.
            Sender.Tell(new Session.Refused(open.Id, ErrorCode.InvalidRequest, "The connection already has a session with this id."));
        else if (connection.SessionCount >= MaxSessionsOfConnection)
            Sender.Tell(TooMany(open.Id, $"{MaxSessionsOfConnection} in one process"));
        else if (_sessions.LimitFor(name, host) is { } limit) Sender.Tell(TooMany(open.Id, limit));
        else
        {
            var stream = connection.OpenStream(open.Id, open.WindowBytes, WindowBytes);
            Sender.Tell(new Session.Opened(open.Id, Session.Version, WindowBytes));
            _sessions.Serve(new SessionSocket(stream, connection.User, connection.ConfirmLogin), name, host, open.Host);
        }
    }

    internal static Session.Refused TooMany(int id, string limit) =>
        new(id, ErrorCode.PolicyViolation, $"The broker has too many connections ({limit}).");
}
