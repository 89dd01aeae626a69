using System.Collections.Concurrent;
using ActorBroker.Core.Replicas;
using ActorBroker.Diagnostics;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>
/// Runs blocking disk I/O on <c>log-dispatcher</c>. Each data directory has its own queue and thread limit, so a slow disk delays only its
/// own logs.
/// </summary>
internal sealed class DiskQueues(MessageDispatcher dispatcher, int threadsPerDirectory, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, DiskQueue> _queues = new(StringComparer.Ordinal);

    /// <summary>The queues of data directories, by the directory's full path.</summary>
    public IEnumerable<(string Directory, DiskQueue Queue)> All =>
        _queues.Where(static each => each.Key.Length > 0).Select(static each => (Path.GetFullPath(each.Key), each.Value));

    /// <param name="directory">The data directory. It is empty for partitions that have no data directory yet.</param>
    public DiskQueue Of(string directory) =>
        _queues.GetOrAdd(
            directory, static (_, all) => new DiskQueue(all.Dispatcher, all.Threads, all.Time),
            (Dispatcher: dispatcher, Threads: threadsPerDirectory, Time: time));
}

/// <summary>The work that waits for one data directory.</summary>
internal sealed class DiskQueue
{
    /// <summary>The threads of <see cref="Flushes"/>, <see cref="BulkFlushes"/> and <see cref="Probe"/>, which are not part of the queue's
    /// limit.</summary>
    public const int FlushThreads = 3;

    private const int MaxMeasuredCalls = 32;

    private readonly MessageDispatcher _dispatcher;
    private readonly int _maxThreads;
    private readonly Lock _gate = new();
    private readonly Queue<Action> _waiting = new();
    private readonly Queue<Action> _writes = new();
    private readonly Action _run;
    private readonly DiskCalls _bulkCalls;
    private readonly DiskCalls _readCalls;
    private int _threads;
    private bool _hasTakenWrite;

    /// <summary>True if writes were waiting at the last <see cref="Sample"/>, and no thread has taken any work since.</summary>
    private bool _isBlocked;
    private volatile DiskState _state;

    public DiskQueue(MessageDispatcher dispatcher, int maxThreads, TimeProvider time)
    {
        _dispatcher = dispatcher;
        _maxThreads = maxThreads;
        _run = Run;
        Calls = new DiskCalls(time, MaxMeasuredCalls);
        _bulkCalls = new DiskCalls(time, maxConcurrent: 1);
        Maintenance = new DiskCalls(time, maxThreads);
        _readCalls = new DiskCalls(time, maxThreads);
        Flushes = new FlushGroup(dispatcher, FlushDurations, Calls, time);
        BulkFlushes = new FlushGroup(dispatcher, FlushDurations, _bulkCalls, time);
        Probe = new DiskProbe(dispatcher, time);
    }

    /// <summary>The writes and flushes that producers wait for.</summary>
    public DiskCalls Calls { get; }

    /// <summary>Exclusive work on a log, such as recovery or retention. The log's appends wait meanwhile.</summary>
    public DiskCalls Maintenance { get; }

    public DiskProbe Probe { get; }

    /// <summary>Any thread reads the state. Only <see cref="Logs.DiskWatcher"/> writes it.</summary>
    public DiskState State
    {
        get => _state;
        set => _state = value;
    }

    /// <summary>The flushes of topics that ask for them. Producers may wait for these.</summary>
    public FlushGroup Flushes { get; }

    /// <summary>The write-back of all other topics, and the flushes of their closed segments, which may take seconds.</summary>
    public FlushGroup BulkFlushes { get; }

    public DurationCounts FlushDurations { get; } = new();

    public int WaitingCount
    {
        get
        {
            lock (_gate) return _waiting.Count + _writes.Count;
        }
    }

    /// <param name="isWrite">True if a producer waits for the work. Writes take turns with the other work, of which there may be
    /// thousands of items.</param>
    public void Schedule(Action work, bool isWrite = false)
    {
        lock (_gate)
        {
            (isWrite ? _writes : _waiting).Enqueue(work);
            if (_threads == _maxThreads) return;
            _threads++;
        }
        _dispatcher.Schedule(_run);
    }

    /// <summary>Schedules a read of at most a few megabytes. If it hangs, the disk counts as stalled.</summary>
    public void Load(Action read) => Schedule(() => _readCalls.Measure(read));

    /// <summary>Returns what the disk has done since the last call.</summary>
    public DiskSample Sample()
    {
        bool hasBlockedWrites;
        lock (_gate)
        {
            hasBlockedWrites = _isBlocked;
            _isBlocked = _writes.Count > 0;
        }
        var bulk = _bulkCalls.Sample();
        var probe = Probe.Calls.Sample();
        return new DiskSample
        {
            LongestCall = Calls.Sample().Longest,
            LongestProbe = probe.Longest,
            LongestBulkFlush = bulk.Longest,
            LongestRead = _readCalls.Sample().Longest,
            LongestMaintenance = Maintenance.Sample().Longest,
            HasProbed = probe.HasCompleted,
            HasWrittenBack = bulk.HasCompleted,
            HasBlockedWrites = hasBlockedWrites,
        };
    }

    /// <summary>Schedules work, and returns its result. The caller continues on the disk's thread, so it must not block.</summary>
    public Task<T> RunAsync<T>(Func<T> work)
    {
        var done = new TaskCompletionSource<T>();
        Schedule(() =>
        {
            try
            {
                done.SetResult(work());
            }
            catch (Exception e) // The caller receives it.
            {
                done.SetException(e);
            }
        });
        return done.Task;
    }

    private void Run()
    {
        try
        {
            while (TryTake(out var work)) work();
        }
        catch
        {
            _dispatcher.Schedule(_run); // The failure does not concern the other work.
            throw;
        }
    }

    private bool TryTake(out Action work)
    {
        lock (_gate)
        {
            _isBlocked = false;
            _hasTakenWrite = _writes.Count > 0 && (!_hasTakenWrite || _waiting.Count == 0);
            if ((_hasTakenWrite ? _writes : _waiting).TryDequeue(out work!)) return true;
            _threads--;
            return false;
        }
    }
}
