using System.Collections.Concurrent;
using System.Net.Sockets;
using ActorBroker.Configuration;
using ActorBroker.Diagnostics;
using ActorBroker.Journal.Files;
using ActorBroker.Security;
using ActorBroker.Sockets;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Kafka;

/// <summary>The open connections of one listener. Each is served by a <see cref="KafkaConnection"/>. Thread-safe.</summary>
internal sealed class ClientConnections : IAsyncDisposable
{
    private const long IdleBufferBytes = 64 << 20;

    private readonly string _listener;
    private readonly SocketOptions _options;
    private readonly ApiHandlers _handlers;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly RepeatedEvent _refused;
    private readonly RepeatedEvent _malformed;
    private readonly ConcurrentDictionary<long, (KafkaConnection Connection, Task Served)> _connections = new();
    private readonly ConnectionCounts _counts = new();
    private readonly ITimer _idleCheck;
    private long _ids;
    private volatile bool _isClosed;

    /// <param name="listener">The listener's name, for example <c>PLAINTEXT</c>.</param>
    public ClientConnections(string listener, SocketOptions options, ApiHandlers handlers, TimeProvider time, ILogger log)
    {
        _listener = listener;
        _options = options;
        _handlers = handlers;
        _time = time;
        _log = log;
        Buffers = new SocketBufferPool(IdleBufferBytes);
        _refused = new RepeatedEvent(time);
        _malformed = new RepeatedEvent(time);
        var period = TimeSpan.FromTicks(Math.Max(options.MaxIdle.Ticks / 4, TimeSpan.TicksPerMillisecond * 10));
        _idleCheck = time.CreateTimer(static all => ((ClientConnections)all!).CloseIdle(), this, period, period);
    }

    /// <summary>Returns <c>max.connections</c> and <c>max.connections.per.ip</c>. They are read for each connection, because both can
    /// change while the broker runs.</summary>
    public Func<(int All, int PerHost)> Limits { get; set; } = static () => (int.MaxValue, int.MaxValue);

    /// <summary>The listener's logins, or null if clients need no login.</summary>
    public Logins? Logins { get; set; }

    public int Count => _counts.All;

    /// <summary>The buffers of all connections.</summary>
    public SocketBufferPool Buffers { get; }

    /// <summary>Limits the connections too, whatever <see cref="Limits"/> allows.</summary>
    public FileHandles Handles { get; set; } = FileHandles.OfProcess;

    /// <summary>Returns <c>false</c> if the process has almost no file handles left, and logs that.</summary>
    public bool HasHandle(Socket socket, string client)
    {
        if (Handles.AllowsConnection(socket.SafeHandle)) return true;
        Refused(client, Count, "ulimit -n (files and connections)", Handles.Limit);
        return false;
    }

    /// <summary>Returns the limit that another connection from this host would exceed, or null. Logs a refusal.</summary>
    /// <param name="counts">The open connections, or null for the connections that are served here.</param>
    public string? LimitFor(string client, string host, ConnectionCounts? counts = null)
    {
        counts ??= _counts;
        var (max, maxPerHost) = Limits();
        var all = counts.All;
        var ofHost = counts.Of(host);
        if (all >= max) return Refused(client, all, "max.connections", max);
        if (ofHost >= maxPerHost) return Refused(client, ofHost, "max.connections.per.ip", maxPerHost);
        return _handlers.Quotas?.ExceededConnectionRate(host) is { } rate
            ? Refused(client, ofHost, "connection_creation_rate (new connections per second)", rate) : null;
    }

    /// <summary>Serves a client until either side closes.</summary>
    /// <param name="client">The client's address and port.</param>
    /// <param name="host">The address without the port, by which connections are counted.</param>
    /// <param name="localAddress">The address of this machine to which the client connected, without the port.</param>
    public void Serve(ClientSocket socket, string client, string host, string localAddress)
    {
        var id = Interlocked.Increment(ref _ids);
        Log.Opened(_log, id, client);
        var connection = new KafkaConnection(
            socket, new ClientConnection(id, client, "/" + host, _listener, localAddress), _options, _handlers, Buffers, _time, _log,
            _malformed, login: Logins?.New(), hostChanged: CountFor);
        var served = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connections[id] = (connection, served.Task);
        _counts.Add(host);
        if (socket.Status is { } status) _handlers.Connections.Add(status, _ => connection.Close(ByAdministrator()));
        if (_isClosed) connection.Close(Stopping());
        _ = ServeAsync(connection, socket.Status, () => host, served);

        // The connection counts for the host that it acts for. Otherwise one peer of another broker's gateway could use up the limit of
        // that broker, whose replicas then could not connect.
        void CountFor(string other)
        {
            _counts.Add(other);
            _counts.Remove(host);
            host = other;
        }
    }

    /// <inheritdoc cref="ClientSocket.AnnounceMetadata"/>
    public void AnnounceMetadata()
    {
        foreach (var (_, (connection, _)) in _connections) connection.AnnounceMetadata();
    }

    /// <summary>Closes all connections and returns when none is served any more. Later connections are closed at once.</summary>
    public async ValueTask DisposeAsync()
    {
        _isClosed = true;
        await _idleCheck.DisposeAsync().ConfigureAwait(false);
        var open = _connections.Values.ToArray();
        // All connections are closed before any is awaited, because one may wait for memory that another holds.
        foreach (var (connection, _) in open) connection.Close(Stopping());
        foreach (var (_, served) in open) await served.ConfigureAwait(false);
    }

    private static OperationCanceledException Stopping() => new("the broker is shutting down");

    private static OperationCanceledException ByAdministrator() => new("by an administrator");

    private string Refused(string client, int count, string limit, int value)
    {
        if (_refused.Occurred(out var refused)) Log.Refused(_log, refused, client, count, limit, value);
        return limit;
    }

    private async Task ServeAsync(KafkaConnection connection, ConnectionStatus? status, Func<string> host, TaskCompletionSource served)
    {
        await connection.RunAsync().ConfigureAwait(false);
        if (status is not null) _handlers.Connections.Remove(status);
        _connections.TryRemove(connection.Client.Id, out _);
        _counts.Remove(host());
        served.SetResult();
    }

    private void CloseIdle()
    {
        foreach (var (_, (connection, _)) in _connections)
            if (connection.Idle > _options.MaxIdle)
                connection.Close(new OperationCanceledException($"idle for {connection.Idle.TotalSeconds:F0} s"));
    }
}
