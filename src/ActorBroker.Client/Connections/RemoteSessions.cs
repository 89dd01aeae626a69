using System.Net.Sockets;
using ActorBroker.Protocol.Actors;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;

namespace ActorBroker.Client.Connections;

/// <summary>Asks the gateway of a broker for sessions. It has an actor system of its own, see <see cref="AkkaConnector"/>.</summary>
internal sealed class RemoteSessions : ReceiveActor, IWithTimers
{
    /// <summary>Received bytes of a session that may wait for their reader.</summary>
    private const int WindowBytes = 1 << 20;

    /// <summary>Akka.Remote drops messages for a moment after a connection broke.</summary>
    private static readonly TimeSpan RepeatInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>After this time without a session, new clients no longer use this system. After the same time again, the system stops and
    /// closes its connection. A client that reconnects or retries is quicker.</summary>
    private static readonly TimeSpan MaxIdle = TimeSpan.FromSeconds(3);

    private readonly IActorRef _gateway;
    private readonly Func<Address, SocketAssociation?> _find;
    private readonly Dictionary<int, TaskCompletionSource<DuplexStream>> _requested = []; // By the session's id. A repeated request has another one.
    private int _ids;
    private bool _isRemoved;

    /// <summary>Opens a session.</summary>
    /// <param name="Opened">Gets the stream, or a <see cref="StreamEndedException"/>. If it is cancelled, the session is closed.</param>
    public sealed record Open(TaskCompletionSource<DuplexStream> Opened) : INoSerializationVerificationNeeded;

    /// <param name="gateway">The broker's gateway.</param>
    /// <param name="find">Finds the connection to the broker.</param>
    /// <param name="remove">Called once, when new clients must use another system.</param>
    public RemoteSessions(IActorRef gateway, Func<Address, SocketAssociation?> find, Action remove)
    {
        (_gateway, _find) = (gateway, find);
        Receive<Open>(open => Request(open));
        Receive<Session.Opened>(Opened);
        Receive<Session.Refused>(refused =>
        {
            if (_requested.Remove(refused.Id, out var opened)) Fail(opened, refused.Reason);
        });
        Receive<DisassociatedEvent>(_ => Lose("the broker has disconnected"));
        Receive<AssociationErrorEvent>(failed => Lose(ReasonOf(failed.Cause)));
        Receive<ReceiveTimeout>(_ =>
        {
            if (Connection is { SessionCount: > 0 }) return;
            if (_isRemoved) Context.System.Terminate();
            else remove();
            _isRemoved = true;
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private SocketAssociation? Connection => _find(_gateway.Path.Address);

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
        Context.SetReceiveTimeout(MaxIdle);
    }

    private void Request(Open open)
    {
        if (open.Opened.Task.IsCompleted) return;
        var id = ++_ids;
        _requested.Add(id, open.Opened);
        _gateway.Tell(new Session.Open(id, Session.Version, Session.Version, _gateway.Path.Address.Host ?? "", WindowBytes));
        Timers.StartSingleTimer(id, open, RepeatInterval);
    }

    private void Opened(Session.Opened message)
    {
        if (!_requested.Remove(message.Id, out var opened)) return;
        if (Connection is not { } connection) Fail(opened, "the broker has disconnected");
        else if (connection.OpenStream(message.Id, message.WindowBytes, WindowBytes) is var stream && !opened.TrySetResult(stream)) stream.Dispose();
    }

    private void Lose(string reason)
    {
        foreach (var (_, opened) in _requested) Fail(opened, reason);
        _requested.Clear();
    }

    private static void Fail(TaskCompletionSource<DuplexStream> opened, string reason) => opened.TrySetException(new StreamEndedException(reason));

    private static string ReasonOf(Exception cause) => cause.GetBaseException() is (IOException or SocketException or InvalidAssociationException) and var e
        ? e.Message
        : "the other side has closed the connection before the handshake. Is this the port of a listener for AKKA, by default 9192? Does it use TLS, or need a "
            + "certificate (security.protocol)?";
}
