using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>A broker on a free port, whose responses a test defines. It closes the connection on any other request.</summary>
internal sealed class FakeBroker : IAsyncDisposable
{
    /// <summary>The id of the topic.</summary>
    public static readonly TopicId TopicId = new(7);

    private readonly Socket _listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    private readonly ConcurrentDictionary<ApiKey, Func<ReadOnlyMemory<byte>, byte[]?>> _handlers = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly ConcurrentBag<Socket> _connections = [];
    private readonly Task _accepting;
    private int _producing;

    public FakeBroker()
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        On<ApiVersionsRequest, ApiVersionsResponse>(_ => ApiVersionsResponse.Advertised());
        _accepting = AcceptAsync();
    }

    public HostAndPort Address => new("127.0.0.1", ((IPEndPoint)_listener.LocalEndPoint!).Port);

    /// <summary>All received requests, in order.</summary>
    public ConcurrentQueue<(ApiKey Key, short Version)> Requests { get; } = new();

    /// <summary>Produce requests are answered when this task has ended. Meanwhile the broker reads further requests.</summary>
    public Task ProduceGate { get; set; } = Task.CompletedTask;

    /// <summary>The highest number of Produce requests that were received and not answered.</summary>
    public int MaxProducing { get; private set; }

    public ClientOptions ClientOptions => new([Address])
    {
        RetryBackoff = TimeSpan.FromMilliseconds(1),
        RequestTimeout = TimeSpan.FromSeconds(30),
        RetryTimeout = TimeSpan.FromSeconds(30),
    };

    /// <summary>Defines the response to an API; null: close the connection.</summary>
    public void On<TRequest, TResponse>(Func<TRequest, TResponse?> answer)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : class, IWireValue<TResponse> =>
        OnRaw(TRequest.Key, frame =>
        {
            var wire = new WireReader(frame);
            var header = RequestHeader.Read(ref wire);
            var response = answer(TRequest.Read(ref wire, header.Version));
            if (response is null) return null;
            using var writer = new WireWriter();
            ResponseHeader.Write(writer, header.Key, header.Version, header.CorrelationId);
            response.Write(writer, header.Version);
            return writer.WrittenSpan.ToArray();
        });

    /// <summary>Defines the response to an API by its bytes, without the size; null: close the connection; empty: no response.</summary>
    public void OnRaw(ApiKey key, Func<ReadOnlyMemory<byte>, byte[]?> answer) => _handlers[key] = answer;

    /// <summary>Defines a Metadata response with one topic, whose partitions this broker leads.</summary>
    /// <param name="isLed">False: the partitions have no leader.</param>
    /// <param name="leaderless">This partition has no leader.</param>
    public void HasTopic(string name, int partitions, bool isLed = true, ErrorCode error = ErrorCode.None, int leaderless = -1)
    {
        On<MetadataRequest, MetadataResponse>(_ => new()
        {
            Brokers = [new(new(1), Address.Host, Address.Port, null)],
            ClusterId = "fake",
            ControllerId = new(1),
            Topics =
            [
                new()
                {
                    ErrorCode = error, Name = name, TopicId = TopicId, Partitions = [.. Enumerable.Range(0, partitions).Select(Partition)],
                },
            ],
        });

        MetadataResponse.Partition Partition(int index) =>
            new() { Index = index, LeaderId = isLed && index != leaderless ? new(1) : BrokerId.None };
    }

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync();
        _listener.Dispose();
        foreach (var connection in _connections) connection.Dispose();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                var connection = await _listener.AcceptAsync(_closing.Token);
                _connections.Add(connection);
                _ = ServeAsync(connection);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or SocketException or ObjectDisposedException)
        {
            // Closed.
        }
    }

    private async Task ServeAsync(Socket connection)
    {
        using var stream = new NetworkStream(connection, ownsSocket: true);
        try
        {
            var size = new byte[4];
            var answering = Task.CompletedTask;
            while (true)
            {
                await stream.ReadExactlyAsync(size, _closing.Token);
                var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(size)];
                await stream.ReadExactlyAsync(frame, _closing.Token);
                var isProduce = BinaryPrimitives.ReadInt16BigEndian(frame) == (short)ApiKey.Produce;
                if (isProduce) MaxProducing = Math.Max(MaxProducing, Interlocked.Increment(ref _producing));
                if (Answer(frame) is not { } answer) break;
                answering = AnswerAsync(stream, answer, isProduce, answering);
            }
            await answering;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            // The client closed the connection, or the test has ended.
        }
    }

    private async Task AnswerAsync(NetworkStream stream, byte[] answer, bool isProduce, Task before)
    {
        await before;
        if (isProduce)
        {
            await ProduceGate.WaitAsync(_closing.Token);
            Interlocked.Decrement(ref _producing);
        }
        if (answer.Length == 0) return;
        var size = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(size, answer.Length);
        await stream.WriteAsync(new[] { size, answer }.SelectMany(part => part).ToArray(), _closing.Token);
    }

    private byte[]? Answer(byte[] frame)
    {
        var key = (ApiKey)BinaryPrimitives.ReadInt16BigEndian(frame);
        Requests.Enqueue((key, BinaryPrimitives.ReadInt16BigEndian(frame.AsSpan(2))));
        return _handlers.TryGetValue(key, out var handler) ? handler(frame) : null;
    }
}
