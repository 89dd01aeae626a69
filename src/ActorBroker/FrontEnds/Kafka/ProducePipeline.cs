using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Kafka;

/// <summary>
/// The in-flight Produce requests of one connection. Responses are sent in request order. The number of requests and their bytes are
/// limited, and a request counts until its response is sent.
/// </summary>
/// <remarks>
/// The connection's loop adds requests and calls <see cref="Kick"/>. One drain at a time waits for the oldest request, writes its response
/// and those of the following requests that are done, and ends when no request is left. The ring needs no lock, because only the loop moves
/// the tail and only the drain moves the head.
/// </remarks>
internal sealed class ProducePipeline : IDisposable
{
    /// <summary>Responses are sent together up to this size.</summary>
    private const int MaxWriteBytes = 64 << 10;

    private readonly ClientSocket _socket;
    private readonly WorkPool _pool;
    private readonly int _maxBytes;
    private readonly IdleClock _idle;
    private readonly Action<Exception> _failed;
    private readonly RequestCounts _counts;
    private readonly TimeProvider _time;
    private readonly WireWriter _output = new();
    private readonly AsyncSignal _answered = new();
    private readonly PendingProduce?[] _ring;
    private long _head;
    private long _tail;
    private long _unansweredBytes;
    private int _unanswered;
    private int _draining;
    private volatile bool _broken;

    /// <param name="maxRequests">The most unanswered requests. It must be a power of two.</param>
    /// <param name="failed">Is called once, when responses can no longer be sent.</param>
    /// <param name="pool">Sends responses when no thread of a replica or connection does.</param>
    public ProducePipeline(
        ClientSocket socket, int maxRequests, int maxBytes, IdleClock idle, Action<Exception> failed, WorkPool pool, RequestCounts counts,
        TimeProvider time)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(System.Numerics.BitOperations.IsPow2(maxRequests), true);
        _socket = socket;
        _maxBytes = maxBytes;
        _idle = idle;
        _failed = failed;
        _pool = pool;
        _counts = counts;
        _time = time;
        _ring = new PendingProduce[maxRequests];
    }

    /// <summary>The number of requests that are not answered yet.</summary>
    public int Unanswered => Volatile.Read(ref _unanswered);

    /// <summary>True if the connection may add a request. A single request may be larger than the limit.</summary>
    public bool HasRoom => Unanswered < _ring.Length && (Unanswered == 0 || Volatile.Read(ref _unansweredBytes) < _maxBytes);

    /// <summary>The object for the next request, until <see cref="Add"/>.</summary>
    public PendingProduce Next => _ring[_tail & (_ring.Length - 1)] ??= new PendingProduce(_pool);

    /// <summary>Adds <see cref="Next"/>, which may be done already.</summary>
    public void Add()
    {
        Interlocked.Add(ref _unansweredBytes, Next.Frame.Length);
        Interlocked.Increment(ref _unanswered);
        Volatile.Write(ref _tail, _tail + 1);
    }

    /// <summary>Sends responses to the requests that are done, and to the other requests as they complete.</summary>
    public void Kick()
    {
        if (Unanswered > 0 && Interlocked.Exchange(ref _draining, 1) == 0) _ = DrainAsync();
    }

    /// <summary>Returns when another request was answered.</summary>
    public ValueTask AnsweredAsync() => _answered.WaitAsync();

    /// <summary>Returns when all requests are answered.</summary>
    public async ValueTask EmptyAsync()
    {
        while (Unanswered > 0)
        {
            Kick();
            await _answered.WaitAsync().ConfigureAwait(false);
        }
    }

    public void Dispose() => _output.Dispose();

    private async Task DrainAsync()
    {
        do
        {
            while (_head != Volatile.Read(ref _tail)) await AnswerSomeAsync().ConfigureAwait(false);
            // This write must be a full barrier. After a plain write, the tail could be read first. A request that the loop adds in between
            // would get no response, because its Kick still sees a running drain.
            Interlocked.Exchange(ref _draining, 0);
        }
        while (_head != Volatile.Read(ref _tail) && Interlocked.Exchange(ref _draining, 1) == 0);
    }

    private async ValueTask AnswerSomeAsync()
    {
        var oldest = _ring[_head & (_ring.Length - 1)]!;
        if (!oldest.IsDone)
        {
            _idle.Pause();
            await oldest.DoneAsync().ConfigureAwait(false);
            _idle.Resume();
        }
        var requests = 0;
        long bytes = 0;
        var now = _time.GetTimestamp();
        for (; _head != Volatile.Read(ref _tail) && _output.Length < MaxWriteBytes; _head++, requests++)
        {
            var request = _ring[_head & (_ring.Length - 1)]!;
            if (!request.IsDone) break;
            bytes += request.Frame.Length;
            Write(request);
            _counts.Answered(ApiKey.Produce, _time.GetElapsedTime(request.StartedAt, now), _output.TakeError());
            request.End();
        }
        if (_output.Length > 0) await SendAsync().ConfigureAwait(false);
        Interlocked.Add(ref _unansweredBytes, -bytes);
        Interlocked.Add(ref _unanswered, -requests);
        _answered.Set();
    }

    private void Write(PendingProduce request)
    {
        if (_broken) return;
        if (request.Acks != 0) request.WriteResponse(_output);
        else if (request.FirstError() is var error and not ErrorCode.None)
        {
            // With acks=0 there is no response, so only the end of the connection can show the error. A change of the leader is no fault
            // of the client, so this is logged as a normal end.
            Break(new OperationCanceledException($"a Produce request with acks=0 failed: {error}"));
        }
    }

    private async ValueTask SendAsync()
    {
        try
        {
            _socket.Status?.CountSent(_output.Length);
            if (!_broken) await _socket.SendAllAsync(_output.WrittenMemory).ConfigureAwait(false);
            _idle.Restart();
        }
        catch (Exception e) // No task awaits the drain, so it closes the connection itself. Otherwise the client would wait for a response.
        {
            Break(e);
        }
        _output.Clear();
    }

    private void Break(Exception why)
    {
        if (_broken) return;
        _broken = true;
        _failed(why);
    }
}
