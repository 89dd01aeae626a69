using System.Buffers.Binary;
using ActorBroker.Diagnostics;
using ActorBroker.Hosting.Options;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Security;
using ActorBroker.Sockets;
using ActorBroker.Threads;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>A connection does not block threads that other connections need.</summary>
public sealed class KafkaConnectionTests : IDisposable
{
    private const int EndlessRequests = 100;

    private readonly QueuedPool _pool = new();
    private readonly FakeProduceHandler _produce = new() { Park = true };
    private readonly FakeHandler _other = new();
    private readonly FakeSocket _socket = new();
    private KafkaConnection? _connection;

    public void Dispose() => _connection?.Close(new OperationCanceledException("The test ends."));

    /// <summary>A replica answers a connection on the thread of another one, which then waits.</summary>
    [Fact]
    public void After_a_Produce_request_the_next_request_is_not_handled_on_the_thread_of_another_connection()
    {
        Serve(RawClient.Produce(1), RawClient.ApiVersions(2));
        AnswerOnThreadOfAnotherConnection();
        Assert.Equal([1], _socket.Answered);
        Assert.Equal(0, _other.Handled);
        _pool.Run();
        Assert.Equal([1, 2], _socket.Answered);
    }

    [Fact]
    public void A_Produce_request_above_the_limit_is_not_checked_on_the_thread_of_another_connection()
    {
        Serve(maxUnanswered: 1, RawClient.Produce(1), RawClient.Produce(2));
        AnswerOnThreadOfAnotherConnection();
        Assert.Equal([1], _socket.Answered);
        Assert.Equal(1, _produce.Started);
        _pool.Run();
        Assert.Equal(2, _produce.Started);
    }

    [Fact]
    public void After_a_long_poll_the_next_request_is_not_handled_on_the_thread_of_another_connection()
    {
        var records = new AsyncSignal(afterMailbox: _pool);
        _other.Until = records.WaitAsync().AsTask();
        Serve(RawClient.ApiVersions(1), RawClient.ApiVersions(2));
        OnThreadOfAnotherConnection(records.Set);
        Assert.Equal([1], _socket.Answered);
        Assert.Equal(1, _other.Handled);
        _pool.Run();
        Assert.Equal([1, 2], _socket.Answered);
    }

    [Fact]
    public void A_connection_without_a_next_request_is_answered_without_a_change_of_the_thread()
    {
        Serve(RawClient.Produce(1));
        AnswerOnThreadOfAnotherConnection();
        Assert.Equal([1], _socket.Answered);
        Assert.True(_pool.IsEmpty);
    }

    [Fact]
    public void A_connection_with_endless_requests_leaves_its_thread_to_other_connections()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromMilliseconds(0.1) };
        _socket.PieceBytes = RawClient.ApiVersions(0).Length;
        Serve(time, maxUnanswered: 64, [.. Enumerable.Range(0, EndlessRequests).Select(i => RawClient.ApiVersions(i))]);
        Assert.InRange(_other.Handled, 1, EndlessRequests - 1);
        _pool.Run();
        Assert.Equal(EndlessRequests, _other.Handled);
    }

    private void Serve(params byte[][] requests) => Serve(maxUnanswered: 64, requests);

    private void Serve(int maxUnanswered, params byte[][] requests) => Serve(new FakeTimeProvider(), maxUnanswered, requests);

    private void Serve(TimeProvider time, int maxUnanswered, byte[][] requests)
    {
        var options = OptionsLoader.Load().Sockets with { PipelinedRequests = maxUnanswered };
        _socket.Received = requests.SelectMany(r => r).ToArray();
        _connection = new KafkaConnection(
            _socket, new ClientConnection(1, "", "", "PLAINTEXT", ""), options, new ApiHandlers(_produce, [_other]),
            new SocketBufferPool(0), time, NullLogger.Instance, new RepeatedEvent(time),
            _pool);
        // As on the broker's threads. With xunit's context, tasks would continue on other threads.
        SynchronizationContext.SetSynchronizationContext(null);
        _ = _connection.RunAsync();
    }

    private void AnswerOnThreadOfAnotherConnection()
    {
        Assert.True(_produce.Parked.TryDequeue(out var part));
        OnThreadOfAnotherConnection(() => part.Appended(Offset.Zero, Offset.Zero));
    }

    private static void OnThreadOfAnotherConnection(Action mailbox)
    {
        using (CallerThread.Lend()) Assert.True(CallerThread.TryRun(new Work(mailbox)));
    }

    private sealed class Work(Action action) : IThreadPoolWorkItem
    {
        public void Execute() => action();
    }

    /// <summary>Runs its work when the test calls <see cref="Run"/>.</summary>
    private sealed class QueuedPool : WorkPool
    {
        private readonly Queue<IThreadPoolWorkItem> _work = new();

        public bool IsEmpty => _work.Count == 0;

        public override TaskCreationOptions SourceOptions => TaskCreationOptions.None;

        public override void Queue(IThreadPoolWorkItem work) => _work.Enqueue(work);

        public override void End(Action end) => Queue(new Work(end));

        public void Run()
        {
            while (_work.TryDequeue(out var work)) work.Execute();
        }
    }

    /// <summary>Receives all requests at once, and then nothing until it is closed.</summary>
    private sealed class FakeSocket : ClientSocket
    {
        private readonly TaskCompletionSource<int> _closed = new();

        public ReadOnlyMemory<byte> Received { get; set; }

        public int PieceBytes { get; set; } = int.MaxValue;

        /// <summary>Correlation ids of the responses.</summary>
        public List<int> Answered { get; } = [];

        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            if (Received.IsEmpty) return new(_closed.Task);
            var count = Math.Min(Math.Min(buffer.Length, PieceBytes), Received.Length);
            Received[..count].CopyTo(buffer);
            Received = Received[count..];
            return new(count);
        }

        public override ValueTask SendAllAsync(ReadOnlyMemory<byte> bytes)
        {
            for (var rest = bytes.Span; rest.Length > 0; rest = rest[(sizeof(int) + BinaryPrimitives.ReadInt32BigEndian(rest))..])
                Answered.Add(BinaryPrimitives.ReadInt32BigEndian(rest[sizeof(int)..]));
            return ValueTask.CompletedTask;
        }

        public override void Dispose() => _closed.TrySetResult(0);
    }
}
