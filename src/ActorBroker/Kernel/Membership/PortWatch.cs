using System.Net.Sockets;
using ActorBroker.Core.Membership;
using Akka.Actor;
using Akka.Remote;

namespace ActorBroker.Membership;

/// <summary>Runs <see cref="EndedProcesses{TNode}"/>: tries the port of a node whose connection has broken, and sends its parent
/// <see cref="Ended"/> if the node's machine refuses.</summary>
internal sealed class PortWatch : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    private readonly IsRefused _isRefused;
    private readonly EndedProcesses<Address> _processes = new();

    /// <summary>Nodes whose ports are being tried.</summary>
    private readonly HashSet<Address> _probed = [];

    /// <summary>No process listens at that address.</summary>
    public sealed record Ended(Address Node);

    private sealed record Probed(Address Node, bool IsRefused);

    private sealed record Tick;

    /// <param name="isRefused">Tries the port at which a node listens for other nodes.</param>
    public static Props Props(IsRefused isRefused) => Akka.Actor.Props.Create(() => new PortWatch(isRefused));

    public PortWatch(IsRefused isRefused)
    {
        _isRefused = isRefused;
        Receive<AssociationEvent>(broken =>
        {
            _processes.Suspect(broken.RemoteAddress, Now);
            Probe();
        });
        Receive<Tick>(_ => Probe());
        Receive<Probed>(probed =>
        {
            _probed.Remove(probed.Node);
            if (!probed.IsRefused) return;
            _processes.Refused(probed.Node);
            Context.Parent.Tell(new Ended(probed.Node));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(DisassociatedEvent));
        Context.System.EventStream.Subscribe(Self, typeof(AssociationErrorEvent));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Probe()
    {
        var suspects = _processes.Suspects(Now);
        if (suspects.Count > 0) Timers.StartSingleTimer(new Tick(), new Tick(), Interval);
        foreach (var node in suspects)
            if (node is { Host: { } host, Port: { } port } && _probed.Add(node))
                _isRefused(host, port).PipeTo(
                    Self, success: refused => new Probed(node, refused), failure: _ => new Probed(node, IsRefused: false));
    }
}

/// <summary>Tries to connect to a port of another machine.</summary>
/// <returns>True if the machine refuses the connection, so that no process listens there. False proves nothing.</returns>
internal delegate Task<bool> IsRefused(string host, int port);

/// <summary>The <see cref="IsRefused"/> of a real network.</summary>
internal static class PortProbe
{
    /// <summary>A machine refuses within a round trip.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static async Task<bool> IsRefusedAsync(string host, int port)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(host, port, timeout.Token).ConfigureAwait(false);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused;
        }
        catch (OperationCanceledException) // A timeout does not prove that the process has ended.
        {
            return false;
        }
    }
}
