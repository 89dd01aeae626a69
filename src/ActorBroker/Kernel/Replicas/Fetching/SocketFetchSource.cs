using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;
using ActorBroker.Protocol.Tls;
using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Replicas.Fetching;

/// <summary>Fetches records from one other broker. One request is in flight at a time.</summary>
internal interface IFetchSource : IDisposable
{
    /// <summary>Connects if necessary, sends the request and waits for the response.</summary>
    /// <exception cref="IOException">The broker does not respond in time. The next request connects again.</exception>
    Task<Fetched> FetchAsync(FetchRequest request);
}

/// <summary>Opens connections to other brokers: sockets, or those of a simulation.</summary>
internal interface IFetchSources
{
    IFetchSource Open(BrokerEndpoint broker);
}

/// <param name="Frame">Contains the bytes of the response's records.</param>
internal sealed record Fetched(FetchResponse Response, FetchedFrame Frame);

/// <summary>Connects to a listener.</summary>
internal delegate Task<ClientSocket> Dial(string host, int port, CancellationToken cancellation);

/// <param name="dial">Opens the connections. Null means TCP.</param>
internal sealed class SocketFetchSources(FetchOptions options, TimeProvider time, Dial? dial = null) : IFetchSources
{
    private TlsCertificates? _certificates;

    public IFetchSource Open(BrokerEndpoint broker) => new SocketFetchSource(broker, options, time, dial ?? ConnectAsync);

    private async Task<ClientSocket> ConnectAsync(string host, int port, CancellationToken cancellation)
    {
        var socket = await LeaderSockets.ConnectAsync(host, port, options.ReceiveBufferBytes, time, cancellation).ConfigureAwait(false);
        try
        {
            if (options.Others.Tls is not { } tls) return new TcpClientSocket(socket);
            // The certificates are read here, so that a wrong file is an error of this connection.
            _certificates ??= new TlsCertificates(tls, time, static _ => { });
            var certificates = _certificates.ForClient(host, options.Others.ChecksName);
            var encrypted = new TlsSocket(socket, WorkPool.Real);
            await encrypted.HandshakeAsync(stream => stream.AuthenticateAsClientAsync(certificates, cancellation)).ConfigureAwait(false);
            return encrypted;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}

/// <summary>A Kafka client that only sends Fetch requests, over one connection.</summary>
internal sealed class SocketFetchSource(BrokerEndpoint broker, FetchOptions options, TimeProvider time, Dial dial) : IFetchSource
{
    /// <summary>This version has topic ids and the follower's broker epoch. All brokers of a cluster support it.</summary>
    private const short Version = 17;

    private const int MaxLoginBytes = 1 << 16;

    private readonly CancellationTokenSource _closed = new();
    private readonly ResponseBuffers _buffers = new();
    private ClientSocket? _socket;
    private TimeSpan _loginEnds; // This time counts from the start of the clock.
    private int _correlationId;

    public async Task<Fetched> FetchAsync(FetchRequest request)
    {
        using var limit = new CancellationTokenSource(options.SocketTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, _closed.Token);
        ClientSocket? socket = null;
        try
        {
            // A broker that listens on all interfaces and advertises no host is on this machine.
            var host = broker.Host.Length > 0 ? broker.Host : "localhost";
            socket = _socket;
            if (socket is null)
            {
                socket = _socket = await dial(host, broker.Port, either.Token).ConfigureAwait(false);
                _loginEnds = TimeSpan.Zero;
            }

            using (either.Token.UnsafeRegister(static socket => ((ClientSocket)socket!).Dispose(), socket))
            {
                if (options.Others.User is { } user && time.MonotonicNow() >= _loginEnds)
                    await LogInAsync(socket, user).ConfigureAwait(false);
                await SendAsync<FetchRequest, FetchResponse>(socket, request, Version).ConfigureAwait(false);
                return await ReceiveAsync(socket).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException or WireException
            or IOException or AuthenticationException or SaslException or CryptographicException)
        {
            _socket?.Dispose(); // The response may still arrive, and must not be mistaken for the next response.
            _socket = null;
            var why = either.IsCancellationRequested ? "the request timed out" : e.Message;
            throw new IOException($"Broker at {broker.Host}:{broker.Port}: {why}", e);
        }
    }

    public void Dispose()
    {
        _closed.Cancel();
        _socket?.Dispose();
    }

    /// <summary>Logs in, and is called again before the session ends (KIP-368).</summary>
    private async Task LogInAsync(ClientSocket socket, SaslUser user)
    {
        var lifetime = await user.LogInAsync(
            request => AskAsync<SaslHandshakeRequest, SaslHandshakeResponse>(socket, request, version: 1),
            request => AskAsync<SaslAuthenticateRequest, SaslAuthenticateResponse>(socket, request, version: 2)).ConfigureAwait(false);
        _loginEnds = lifetime is { } length ? time.MonotonicNow() + (0.8 * length) : TimeSpan.MaxValue;
    }

    private async Task<TResponse> AskAsync<TRequest, TResponse>(ClientSocket socket, TRequest request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        await SendAsync<TRequest, TResponse>(socket, request, version).ConfigureAwait(false);
        var size = new byte[sizeof(int)];
        await ReceiveExactlyAsync(socket, size).ConfigureAwait(false);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(size) is > 0 and <= MaxLoginBytes and var length
            ? length : throw new IOException("invalid authentication response")];
        await ReceiveExactlyAsync(socket, frame).ConfigureAwait(false);
        var wire = new WireReader((ReadOnlyMemory<byte>)frame);
        ResponseHeader.Read(ref wire, TRequest.Key, version);
        return TResponse.Read(ref wire, version);
    }

    private async Task SendAsync<TRequest, TResponse>(ClientSocket socket, TRequest request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        using var wire = new WireWriter();
        var frame = wire.BeginFrame();
        RequestHeader.Write(wire, TRequest.Key, version, ++_correlationId, options.ClientId);
        request.Write(wire, version);
        wire.EndFrame(frame);
        await socket.SendAllAsync(wire.WrittenMemory).ConfigureAwait(false);
    }

    private async Task<Fetched> ReceiveAsync(ClientSocket socket)
    {
        var size = new byte[sizeof(int)];
        await ReceiveExactlyAsync(socket, size).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32BigEndian(size);
        if (length < sizeof(int) || length > options.MaxFrameBytes)
            throw new IOException($"invalid response size of {length} bytes");
        var bytes = _buffers.Rent(length);
        var isKept = false;
        try
        {
            await ReceiveExactlyAsync(socket, bytes.AsMemory(0, length)).ConfigureAwait(false);
            var frame = new FetchedFrame(_buffers, bytes, length);
            var response = Read(frame.Bytes);
            isKept = true;
            return new Fetched(response, frame);
        }
        finally
        {
            if (!isKept) _buffers.Return(bytes);
        }
    }

    private FetchResponse Read(ReadOnlyMemory<byte> frame)
    {
        var wire = new WireReader(frame);
        var correlationId = ResponseHeader.Read(ref wire, ApiKey.Fetch, Version);
        if (correlationId != _correlationId) throw new WireException(
            $"Response correlation ID {correlationId} does not match request {_correlationId}.");
        return FetchResponse.Read(ref wire, Version);
    }

    private static async ValueTask ReceiveExactlyAsync(ClientSocket socket, Memory<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            var received = await socket.ReceiveAsync(buffer).ConfigureAwait(false);
            if (received == 0) throw new IOException("the broker closed the connection");
            buffer = buffer[received..];
        }
    }
}
