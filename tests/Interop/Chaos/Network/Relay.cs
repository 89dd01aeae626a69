using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Tests.Interop.Chaos.Network;

/// <summary>
/// Forwards connections of other brokers to one broker, and delays their bytes while the link is blocked. Finds the connecting broker by
/// the process that owns the socket.
/// </summary>
internal sealed class Relay : IAsyncDisposable
{
    private const int ChunkBytes = 64 << 10;

    private readonly int _target;
    private readonly IPEndPoint _targetAddress;
    private readonly BlockedLinks _blocked;
    private readonly Func<IReadOnlyDictionary<int, int>> _brokers;
    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly CancellationTokenSource _closed = new();
    private readonly Task _accepting;

    /// <param name="port">The port of the relay.</param>
    /// <param name="target">The id of the broker.</param>
    /// <param name="targetPort">The port of the broker.</param>
    /// <param name="brokers">Broker ids by process id.</param>
    public Relay(int port, int target, int targetPort, BlockedLinks blocked, Func<IReadOnlyDictionary<int, int>> brokers)
    {
        _target = target;
        _targetAddress = new(IPAddress.Loopback, targetPort);
        _blocked = blocked;
        _brokers = brokers;
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
        _listener.Listen();
        _accepting = AcceptAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _closed.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                var accepted = await _listener.AcceptAsync(_closed.Token);
                connections.Add(Task.Run(() => ForwardAsync(accepted)));
                connections.RemoveAll(connection => connection.IsCompleted);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ForwardAsync(Socket source)
    {
        using var target = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using (source)
        {
            try
            {
                source.NoDelay = true;
                var address = (IPEndPoint)source.RemoteEndPoint!;
                // Brokers probe the port of a silent broker many times a second, and send nothing.
                if (await source.ReceiveAsync(new byte[1], SocketFlags.Peek, _closed.Token) == 0) return;
                var broker = new Lazy<int>(() => BrokerAt(address));
                await UntilOpenAsync(() => (broker.Value, _target));
                await target.ConnectAsync(_targetAddress, _closed.Token);
                await Task.WhenAny(
                    PumpAsync(source, target, () => (broker.Value, _target)), PumpAsync(target, source, () => (_target, broker.Value)));
            }
            catch (Exception e) when (e is SocketException or OperationCanceledException or ObjectDisposedException)
            {
                // A side has closed its connection. Disposing the other socket closes that one too.
            }
        }
    }

    /// <summary>Ends when the source has closed its connection and the link is open, so that the close can be forwarded.</summary>
    private async Task PumpAsync(Socket source, Socket sink, Func<(int From, int To)> link)
    {
        var chunk = new byte[ChunkBytes];
        try
        {
            while (true)
            {
                var received = await source.ReceiveAsync(chunk, _closed.Token);
                await UntilOpenAsync(link);
                if (received == 0) return;
                for (var sent = 0; sent < received;) sent += await sink.SendAsync(chunk.AsMemory(sent, received - sent), _closed.Token);
            }
        }
        catch (SocketException)
        {
            await UntilOpenAsync(link);
        }
    }

    /// <summary>Finding the connecting broker can take longer than a handshake may, so it happens only while a link is blocked.</summary>
    private async ValueTask UntilOpenAsync(Func<(int From, int To)> link)
    {
        if (_blocked.IsEmpty) return;
        var (from, to) = link();
        await _blocked.UntilOpenAsync(from, to, _closed.Token);
    }

    /// <summary>0: the broker has closed the connection already.</summary>
    private int BrokerAt(IPEndPoint address)
    {
        var brokers = _brokers();
        return SocketOwner.Find(address, [.. brokers.Keys]) is { } process ? brokers[process] : 0;
    }
}
