using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Reflection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Sasl;

namespace ActorBroker.Client.Connections;

/// <summary>
/// A connection to a broker. Several requests may be in flight; responses are matched by correlation id. When the connection breaks,
/// all requests in flight fail, and the connection can't be used any more.
/// </summary>
internal sealed class BrokerConnection : IAsyncDisposable
{
    public const string AboutGateway = "AKKA listeners are for applications that use Akka.Remote with the ActorBroker.Messages package";

    private const int MaxResponseBytes = 512 << 20;

    /// <summary>The size of the receive buffer. A larger response gets its own memory.</summary>
    private const int ReceiveBytes = 16 << 10;

    /// <summary>The client stops retrying to get a token when less than this time is left of a session.</summary>
    private static readonly TimeSpan MinSession = TimeSpan.FromSeconds(10);

    /// <summary>A timer can't wait for more than 49 days, but a token may be valid for years.</summary>
    private static readonly TimeSpan MaxSession = TimeSpan.FromDays(30);

    public static readonly ApiVersionsRequest VersionsRequest = new("actorbroker", SoftwareVersion());

    private readonly DuplexStream _transport;
    private readonly ClientOptions _options;
    private readonly SemaphoreSlim _sending = new(1, 1);
    private readonly WireWriter _writer = new(); // The semaphore _sending guards this field.
    private readonly ConcurrentDictionary<int, IResponseHandler> _inFlight = new();
    private readonly Task _receiving;
    private BrokerVersions? _versions;
    private volatile Exception? _failure;
    private int _correlationId; // The semaphore _sending guards this field.

    private BrokerConnection(HostAndPort address, DuplexStream transport, ClientOptions options)
    {
        Address = address;
        _transport = transport;
        _options = options;
        // The caller may be on an actor's thread or a UI thread, and the receive loop must not depend on that thread.
        _receiving = Task.Run(ReceiveAsync);
    }

    public HostAndPort Address { get; }

    /// <inheritdoc cref="DuplexStream.MetadataChanged"/>
    public Action? MetadataChanged
    {
        set => _transport.MetadataChanged = value;
    }

    public bool IsBroken => _failure is not null;

    /// <summary>The number of requests without a response. A broker with many is slow or overloaded.</summary>
    public int InFlight => _inFlight.Count;

    public BrokerVersions Versions => _versions ?? throw new InvalidOperationException("Not connected yet");

    /// <summary>Connects and requests the API versions of the broker.</summary>
    /// <exception cref="IOException">No broker answers at this address.</exception>
    public static async Task<BrokerConnection> ConnectAsync(
        HostAndPort address, ClientOptions options, CancellationToken cancellation)
    {
        var connection = new BrokerConnection(address, await OpenAsync(address, options, cancellation), options);
        try
        {
            connection._versions = await connection.RequestVersionsAsync(cancellation);
            if (connection._transport is InProcessStream) return connection; // The broker in this process trusts its program.
            if (options.Login is { } login) await connection.KeepLoggedInAsync(login, cancellation);
            if (options.ActsFor is { } user)
                KafkaException.ThrowIfError(
                    (await connection.SendAsync(user, cancellation)).ErrorCode,
                    $"{address} does not allow this broker to act on behalf of a user. Brokers require ClusterAction and Alter on the "
                    + "cluster.");
            return connection;
        }
        catch (TimeoutException e)
        {
            await connection.DisposeAsync();
            throw new IOException(
                $"{address} accepts connections but is not responding. The broker is either starting or waiting for a majority of "
                + "controller.quorum.voters; check its log for missing voters.", e);
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private static async Task<DuplexStream> OpenAsync(HostAndPort address, ClientOptions options, CancellationToken cancellation)
    {
        using var limit = new CancellationTokenSource(options.ConnectTimeout, options.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        try
        {
            return await options.Connect(address, either.Token);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            throw new IOException($"Failed to connect to {address}: {(e is IOException ? e.Message : "no response")}", e);
        }
    }

    /// <summary>Sends a request in the highest version that both sides support, and waits for the response.</summary>
    /// <param name="timeout">The time limit, or null for <see cref="ClientOptions.RequestTimeout"/>.</param>
    /// <param name="allocate">Returns memory of the given length for the response, whose records refer to it. If this call fails, the
    /// connection may still be writing to that memory. The default is a new array.</param>
    /// <exception cref="IOException">The connection broke.</exception>
    /// <exception cref="InvalidDataException">The response does not follow Kafka's protocol.</exception>
    /// <exception cref="TimeoutException">The broker did not answer in time.</exception>
    /// <exception cref="KafkaException">The broker and this program support no common version.</exception>
    public async Task<TResponse> SendAsync<TRequest, TResponse>(
        IRequest<TRequest, TResponse> request,
        CancellationToken cancellation,
        short maxVersion = short.MaxValue,
        TimeSpan? timeout = null,
        Func<int, Memory<byte>>? allocate = null)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        var version = Versions.Pick(TRequest.Key, maxVersion);
        var frame = await ExchangeAsync(TRequest.Key, version, request.Write, timeout ?? _options.RequestTimeout, allocate, cancellation);
        try
        {
            var wire = new WireReader(frame);
            ResponseHeader.Read(ref wire, TRequest.Key, version);
            return TResponse.Read(ref wire, version);
        }
        catch (WireException e)
        {
            throw NotKafka(e);
        }
    }

    /// <summary>Sends a request whose response goes to <paramref name="handler"/>, without a task, timer or thread per request. Requests
    /// arrive at the broker in the order of the calls.</summary>
    /// <param name="hasResponse">False for a Produce request with acks=0.</param>
    /// <returns>A task that ends when the request is written or has failed. It never fails itself.</returns>
    public ValueTask SendAsync<TRequest, TResponse>(
        IRequest<TRequest, TResponse> request, short version, IResponseHandler handler, bool hasResponse = true)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse> =>
        WriteAsync(TRequest.Key, version, request.Write, handler, hasResponse, CancellationToken.None);

    /// <summary>Ends the connection because the broker does not answer. All requests in flight fail.</summary>
    public void Abort(string why)
    {
        Fail(new IOException($"The connection to {Address} was closed: {why}"));
        _transport.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        _transport.Dispose();
        await _receiving;
    }

    /// <summary>Logs in, and again before the session ends (KIP-368), while other requests are in flight.</summary>
    private async Task KeepLoggedInAsync(Func<CancellationToken, Task<SaslUser>> login, CancellationToken cancellation)
    {
        if (await this.LogInAsync(await login(cancellation), cancellation) is { } lifetime)
            _ = RepeatLoginAsync(login, lifetime < MaxSession ? lifetime : MaxSession);
    }

    private async Task RepeatLoginAsync(Func<CancellationToken, Task<SaslUser>> login, TimeSpan lifetime)
    {
        try
        {
            await _receiving.WaitAsync(0.8 * lifetime, _options.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!_receiving.IsCompleted) await KeepLoggedInAsync(login, CancellationToken.None).ConfigureAwait(false);
        }
        catch (TokenException) when (lifetime > MinSession) // The last token is still valid.
        {
            _ = RepeatLoginAsync(login, 0.2 * lifetime);
        }
        catch (Exception e) // The next request connects again, and gets the error if it remains.
        {
            Abort(e.Message);
        }
    }

    private async Task<BrokerVersions> RequestVersionsAsync(CancellationToken cancellation)
    {
        const short Preferred = 3;
        var response = await RequestVersionsAsync(Preferred, cancellation);
        if (response.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            var range = Array.Find(response.ApiKeys, a => a.ApiKey == ApiKey.ApiVersions);
            response = await RequestVersionsAsync(Math.Min(range.MaxVersion, Preferred), cancellation);
        }
        if (response.ErrorCode == ErrorCode.MismatchedEndpointType)
            throw new IOException($"{Address} is not a Kafka listener. Connect to the Kafka port (9092 by default). {AboutGateway}.");
        KafkaException.ThrowIfError(response.ErrorCode);
        return new(response);
    }

    private async Task<ApiVersionsResponse> RequestVersionsAsync(short version, CancellationToken cancellation)
    {
        var frame = await ExchangeAsync(
            ApiKey.ApiVersions, version, VersionsRequest.Write, _options.ConnectTimeout, allocate: null, cancellation);
        try
        {
            var wire = new WireReader(frame);
            ResponseHeader.Read(ref wire, ApiKey.ApiVersions, version);
            var peek = wire;
            if (peek.ErrorCode() == ErrorCode.UnsupportedVersion && version > 0) return ReadRefusal(ref wire);
            return ApiVersionsResponse.Read(ref wire, version);
        }
        catch (WireException e)
        {
            throw NotKafka(e);
        }
    }

    /// <summary>A broker that does not support the version of the request answers in version 0 with the supported versions. Some old
    /// brokers return only the error; then version 0 is requested.</summary>
    private static ApiVersionsResponse ReadRefusal(ref WireReader wire)
    {
        try
        {
            return ApiVersionsResponse.Read(ref wire, 0);
        }
        catch (WireException)
        {
            return new() { ErrorCode = ErrorCode.UnsupportedVersion };
        }
    }

    private async Task<ReadOnlyMemory<byte>> ExchangeAsync(
        ApiKey key, short version, Action<WireWriter, short> body, TimeSpan timeout, Func<int, Memory<byte>>? allocate,
        CancellationToken cancellation)
    {
        var answer = new AwaitedResponse(allocate);
        try
        {
            // A cancelled caller also waits for the write, because it may reuse the memory of the request afterwards.
            await WriteAsync(key, version, body, answer, hasResponse: true, cancellation).AsTask()
                .WaitAsync(timeout, _options.Time, CancellationToken.None).ConfigureAwait(false);
            return await answer.Task.WaitAsync(timeout, _options.Time, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Abort($"no response to {key}"); // The next request connects again, or uses another broker.
            throw new TimeoutException($"{Address} did not respond to {key} within {timeout.TotalSeconds:0.#} s");
        }
        finally
        {
            _inFlight.TryRemove(answer.CorrelationId, out _);
        }
    }

    private async ValueTask WriteAsync(
        ApiKey key, short version, Action<WireWriter, short> body, IResponseHandler handler, bool hasResponse,
        CancellationToken cancellation)
    {
        await _sending.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            var id = ++_correlationId;
            _writer.Clear();
            var frame = _writer.BeginFrame();
            RequestHeader.Write(_writer, key, version, id, _options.ClientId);
            body(_writer, version);
            _writer.EndFrame(frame);
            if (handler is AwaitedResponse awaited) awaited.CorrelationId = id;
            _inFlight[id] = handler;
            if (_failure is { } failure)
            {
                if (_inFlight.TryRemove(id, out _)) handler.Failed(failure);
                return;
            }
            // The write is not cancellable, because the broker could not read further requests after half a frame.
            await _transport.SendAsync(_writer.WrittenMemory).ConfigureAwait(false);
            if (!hasResponse && _inFlight.TryRemove(id, out _)) handler.Received(default);
        }
        catch (IOException e)
        {
            Fail(Broken(e));
        }
        finally
        {
            _sending.Release();
        }
    }

    /// <summary>Reads all available bytes at once, so that a small response needs at most one read.</summary>
    private async Task ReceiveAsync()
    {
        var buffer = new byte[ReceiveBytes];
        var start = 0;
        var end = 0;
        try
        {
            while (true)
            {
                if (end - start >= sizeof(int))
                {
                    var length = BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start));
                    if (length is < sizeof(int) or > MaxResponseBytes) throw NotKafka(null);
                    if (end - start - sizeof(int) >= length)
                    {
                        Dispatch(buffer.AsMemory(start + sizeof(int), length));
                        start += sizeof(int) + length;
                        continue;
                    }
                    var received = end - start - sizeof(int);
                    if (length > buffer.Length - sizeof(int) && received >= sizeof(int))
                    {
                        var frame = Allocate(BinaryPrimitives.ReadInt32BigEndian(buffer.AsSpan(start + sizeof(int))), length);
                        buffer.AsMemory(start + sizeof(int), received).CopyTo(frame);
                        await ReadExactlyAsync(frame[received..]);
                        Dispatch(frame);
                        start = end = 0;
                        continue;
                    }
                }
                buffer.AsSpan(start, end - start).CopyTo(buffer);
                end -= start;
                start = 0;
                end += await ReadAsync(buffer.AsMemory(end));
            }
        }
        catch (InvalidDataException)
        {
            // NotKafka has failed all requests in flight.
        }
        catch (Exception e) // Any error must fail the requests in flight, or they would wait forever.
        {
            Fail(Broken(e));
        }
        _transport.Dispose();
    }

    private Memory<byte> Allocate(int correlationId, int length) =>
        _inFlight.GetValueOrDefault(correlationId) is AwaitedResponse awaited ? awaited.Allocate(length) : new byte[length];

    private void Dispatch(ReadOnlyMemory<byte> frame)
    {
        // The request is no longer there if its caller has stopped waiting.
        if (!_inFlight.TryRemove(BinaryPrimitives.ReadInt32BigEndian(frame.Span), out var handler)) return;
        try
        {
            handler.Received(frame);
        }
        catch (WireException e)
        {
            var error = NotKafka(e);
            handler.Failed(error);
            throw error;
        }
    }

    private async ValueTask ReadExactlyAsync(Memory<byte> buffer)
    {
        while (buffer.Length > 0) buffer = buffer[await ReadAsync(buffer)..];
    }

    private async ValueTask<int> ReadAsync(Memory<byte> buffer) =>
        await _transport.ReceiveAsync(buffer) is > 0 and var read
            ? read
            : throw (IsAtFirstRequest ? new FirstRequestException() : new IOException("closed by the broker"));

    private bool IsAtFirstRequest => _correlationId <= 2 && _options.Login is null;

    /// <summary>A broker that closes a connection with unread bytes resets it, which has the same causes as an orderly close.</summary>
    private IOException Broken(Exception cause) => new(
        $"Lost the connection to {Address}: {cause.Message}"
        + (IsAtFirstRequest && cause is IOException and not FirstRequestException ? $" ({FirstRequestException.Advice})" : ""),
        cause);

    private InvalidDataException NotKafka(WireException? cause) =>
        Fail(
            new InvalidDataException(
                $"{Address} does not speak the Kafka protocol{(cause is null ? "" : $": {cause.Message}")}", cause));

    private T Fail<T>(T error)
        where T : Exception
    {
        _failure ??= error;
        foreach (var id in _inFlight.Keys)
            if (_inFlight.TryRemove(id, out var handler)) handler.Failed(error);
        return error;
    }

    private static string SoftwareVersion() => Assembly.GetExecutingAssembly().GetName().Version?.ToString(3) ?? "0";

    /// <summary>A response for a caller that waits.</summary>
    private sealed class AwaitedResponse(Func<int, Memory<byte>>? allocate) : IResponseHandler
    {
        private readonly TaskCompletionSource<ReadOnlyMemory<byte>> _frame = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private Memory<byte> _memory;

        public int CorrelationId { get; set; }

        public Task<ReadOnlyMemory<byte>> Task => _frame.Task;

        public Memory<byte> Allocate(int length) => _memory = allocate?.Invoke(length) ?? new byte[length];

        public void Received(ReadOnlyMemory<byte> frame)
        {
            // A small response is still in the connection's receive buffer.
            if (_memory.IsEmpty) frame.CopyTo(Allocate(frame.Length));
            _frame.TrySetResult(_memory);
        }

        public void Failed(Exception error)
        {
            _frame.TrySetException(error is IOException ? new IOException(error.Message, error) : error);
            _ = _frame.Task.Exception; // This marks the exception as observed, in case the caller has stopped waiting.
        }
    }
}

/// <summary>Receives the response to one request. The connection calls one of the methods once, inline, so a handler must neither block nor
/// run a user's code.</summary>
internal interface IResponseHandler
{
    /// <param name="frame">The response with its header, valid only during the call. It is empty if the request has no response.</param>
    /// <exception cref="WireException">The bytes are not a valid response. The connection then ends and also calls
    /// <see cref="Failed"/>.</exception>
    void Received(ReadOnlyMemory<byte> frame);

    /// <summary>Reports that no response will arrive. The broker may have processed the request.</summary>
    void Failed(Exception error);
}
