using System.Collections.Concurrent;
using ActorBroker.Threads;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>
/// Collects replica notifications for one connection's fetches: which partitions have changed, how many bytes are new, and which reads have
/// completed. Any thread can report, but only the connection consumes and waits.
/// </summary>
internal sealed class FetchMarks : IDisposable
{
    private readonly ConcurrentQueue<WatchedPartition> _marked = new();
    private readonly AsyncSignal _signal;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly CancellationToken _closed;
    private readonly CancellationTokenRegistration _closing;
    private long _takenAt;
    private int _unanswered;
    private long _newBytes;
    private long _wantedBytes = long.MaxValue;

    /// <param name="closed">Ends each wait for records.</param>
    public FetchMarks(WorkPool pool, TimeProvider time, CancellationToken closed)
    {
        _signal = new AsyncSignal(afterMailbox: pool);
        _time = time;
        _closed = closed;
        _timer = time.CreateTimer(Wake, _signal, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        _closing = closed.UnsafeRegister(Wake, _signal);

        static void Wake(object? signal) => ((AsyncSignal)signal!).Set();
    }

    public int Count => _marked.Count;

    /// <summary>The time since the last <see cref="TakeInto"/>, which each request calls.</summary>
    public TimeSpan Silence => _time.GetElapsedTime(Volatile.Read(ref _takenAt));

    public void Add(WatchedPartition partition) => _marked.Enqueue(partition);

    /// <summary>Counts bytes that can be read now. The caller has marked their partition before.</summary>
    public void AddBytes(long bytes)
    {
        if (Interlocked.Add(ref _newBytes, Math.Min(bytes, int.MaxValue)) >= Volatile.Read(ref _wantedBytes)) _signal.Set();
    }

    public void Answered()
    {
        if (Interlocked.Decrement(ref _unanswered) == 0) _signal.Set();
    }

    /// <summary>Moves the marked partitions to the list. The caller must read each of them.</summary>
    public void TakeInto(List<WatchedPartition> partitions)
    {
        Volatile.Write(ref _takenAt, _time.GetTimestamp());
        // The count is reset first, so that no bytes are forgotten whose partition is not taken here.
        Interlocked.Exchange(ref _newBytes, 0);
        while (_marked.TryDequeue(out var partition))
            if (!partition.IsRemoved) partitions.Add(partition);
        Volatile.Write(ref _unanswered, partitions.Count);
    }

    /// <summary>Waits until the reads of the taken partitions are answered.</summary>
    public async ValueTask AnsweredAsync()
    {
        while (Volatile.Read(ref _unanswered) > 0) await _signal.WaitAsync().ConfigureAwait(false);
    }

    /// <summary>Waits until this many bytes are new since <see cref="TakeInto"/>.</summary>
    /// <param name="deadline">A time of <see cref="MonotonicTime.MonotonicNow"/>.</param>
    /// <returns>False if the time is over, or the connection is closed.</returns>
    public async ValueTask<bool> WaitAsync(long bytes, TimeSpan deadline)
    {
        Interlocked.Exchange(ref _wantedBytes, bytes);
        TimeSpan left;
        while ((left = deadline - _time.MonotonicNow()) > TimeSpan.Zero && !IsClosed && Volatile.Read(ref _newBytes) < bytes)
        {
            // A timer counts whole milliseconds, and the timer of an earlier wait may wake this one.
            _timer.Change(TimeSpan.FromMilliseconds(Math.Ceiling(left.TotalMilliseconds)), Timeout.InfiniteTimeSpan);
            await _signal.WaitAsync().ConfigureAwait(false);
        }
        Volatile.Write(ref _wantedBytes, long.MaxValue);
        return left > TimeSpan.Zero && !IsClosed;
    }

    public void Dispose()
    {
        _timer.Dispose();
        _closing.Unregister();
    }

    private bool IsClosed => _closed.IsCancellationRequested;
}
