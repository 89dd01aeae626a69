using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;

namespace ActorBroker.Sockets;

/// <summary>What an operator sees of one connection. The connection writes it, and any thread reads it.</summary>
/// <remarks>Traffic only adds to two counters. The rates are derived from them when someone asks, so an idle connection costs
/// nothing.</remarks>
internal sealed class ConnectionStatus
{
    /// <summary>A rate over a shorter time would mostly be noise.</summary>
    private static readonly TimeSpan MinRateWindow = TimeSpan.FromSeconds(1);

    /// <summary>An average over a longer time would not be the current rate.</summary>
    private static readonly TimeSpan MaxRateWindow = TimeSpan.FromMinutes(1);

    /// <summary>Clients choose their names, which may fill a frame.</summary>
    private const int MaxTextLength = 255;

    /// <summary>Guards the samples and the throttle times.</summary>
    private readonly Lock _gate = new();
    private readonly string _listener;
    private readonly TimeProvider _time;
    private readonly TimeSpan _openedAt;
    private long _receivedBytes;
    private long _sentBytes;

    /// <summary>The start of the rates' window. It is at least <see cref="MinRateWindow"/> before <see cref="_lastSample"/>.</summary>
    private Sample? _baseline;
    private Sample _lastSample;

    /// <summary>The length of all pauses, including the part of the last one that is still to come.</summary>
    private TimeSpan _throttled;
    private TimeSpan _throttledUntil;

    public ConnectionStatus(ClientProtocol protocol, string listener, EndPoint remote, EndPoint local, TimeProvider time)
    {
        Protocol = protocol;
        Name = $"{TextOf(remote)} -> {TextOf(local)}";
        _listener = listener;
        _time = time;
        _openedAt = time.MonotonicNow();
        _lastSample = new(_openedAt, 0, 0);
    }

    private readonly record struct Sample(TimeSpan At, long ReceivedBytes, long SentBytes);

    public ClientProtocol Protocol { get; }

    /// <summary>The addresses of both ends, which identify the connection in the cluster.</summary>
    public string Name { get; }

    public bool IsEncrypted { get; init; }

    /// <summary>Null until the client has authenticated.</summary>
    public string? User { get; set; }

    public string? ClientId { get; set => field = Shorten(value); }

    /// <inheritdoc cref="ListConnectionsResponse.Connection.Software"/>
    public string? Software { get; set => field = Shorten(value); }

    /// <inheritdoc cref="ListConnectionsResponse.Connection.IsBroker"/>
    public bool IsBroker { get; set; }

    /// <summary>True while the broker applies back-pressure.</summary>
    public bool IsBlocked { get; set; }

    public int Channels { get; set; }

    /// <summary>Null unless the client has completed the handshake of AMQP.</summary>
    public AmqpTerms? Amqp { get; set; }

    public void CountReceived(long bytes) => Interlocked.Add(ref _receivedBytes, bytes);

    public void CountSent(long bytes) => Interlocked.Add(ref _sentBytes, bytes);

    /// <summary>Counts a pause for a quota that begins now. Overlapping pauses, such as those of two channels, count once.</summary>
    public void CountThrottled(TimeSpan pause)
    {
        lock (_gate)
        {
            var now = _time.MonotonicNow();
            var added = now + pause - (_throttledUntil > now ? _throttledUntil : now);
            if (added <= TimeSpan.Zero) return;
            _throttled += added;
            _throttledUntil = now + pause;
        }
    }

    public ListConnectionsResponse.Connection Describe()
    {
        lock (_gate)
        {
            var now = new Sample(_time.MonotonicNow(), Volatile.Read(ref _receivedBytes), Volatile.Read(ref _sentBytes));
            if (now.At - _lastSample.At >= MinRateWindow)
            {
                _baseline = _lastSample;
                _lastSample = now;
            }
            var remaining = _throttledUntil > now.At ? _throttledUntil - now.At : TimeSpan.Zero;
            var amqp = Amqp;
            return new(
                Name, User ?? "", amqp?.VirtualHost ?? "", ClientId ?? "", amqp?.Mechanism ?? "", IsEncrypted, IsBlocked, Channels,
                amqp?.HeartbeatSeconds ?? 0, amqp?.FrameMax ?? 0, (long)(now.At - _openedAt).TotalMilliseconds)
            {
                Protocol = Protocol,
                Listener = _listener,
                Software = Software,
                IsBroker = IsBroker,
                IsThrottled = remaining > TimeSpan.Zero,
                // HTTP requests share the clients that quotas throttle, so a pause belongs to no single connection.
                ThrottledMs = Protocol is ClientProtocol.Http ? -1 : (long)(_throttled - remaining).TotalMilliseconds,
                BytesInPerSecond = RateOf(now.ReceivedBytes - _baseline?.ReceivedBytes, now.At - _baseline?.At),
                BytesOutPerSecond = RateOf(now.SentBytes - _baseline?.SentBytes, now.At - _baseline?.At),
            };
        }
    }

    /// <returns>-1 if the rate is unknown. Without any bytes it is zero, however long the window is.</returns>
    private static long RateOf(long? bytes, TimeSpan? window) =>
        bytes is 0 ? 0 : bytes is { } count && window <= MaxRateWindow ? (long)Math.Ceiling(count / window.Value.TotalSeconds) : -1;

    private static string? Shorten(string? text) => text?.Length > MaxTextLength ? text[..MaxTextLength] : text;

    private static string TextOf(EndPoint end) => end is IPEndPoint { Address.IsIPv4MappedToIPv6: true } mapped
        ? $"{AddressText.Of(mapped.Address)}:{mapped.Port}"
        : $"{end}";
}

/// <summary>What an AMQP client and the broker have agreed on.</summary>
internal sealed record AmqpTerms(string VirtualHost, string Mechanism, int HeartbeatSeconds, int FrameMax);
