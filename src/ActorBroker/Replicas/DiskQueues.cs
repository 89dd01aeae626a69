using System.Collections.Concurrent;
using ActorBroker.Metrics;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>Work that may block on a disk, on <c>log-dispatcher</c>. Each data directory has its own queue and a limit of
/// threads, so a slow disk delays only its own logs.</summary>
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
    /// <summary>The threads of <see cref="Flushes"/> and <see cref="BulkFlushes"/>, which are not part of the queue's limit.</summary>
    public const int FlushThreads = 2;

    private readonly MessageDispatcher _dispatcher;
    private readonly int _maxThreads;
    private readonly Lock _gate = new();
    private readonly Queue<Action> _waiting = new();
    private readonly Queue<Action> _writes = new();
    private readonly Action _run;
    private int _threads;
    private bool _hasTakenWrite;

    public DiskQueue(MessageDispatcher dispatcher, int maxThreads, TimeProvider time)
    {
        (_dispatcher, _maxThreads, _run) = (dispatcher, maxThreads, Run);
        Flushes = new FlushGroup(dispatcher, FlushDurations, time);
        BulkFlushes = new FlushGroup(dispatcher, FlushDurations, time);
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
            _hasTakenWrite = _writes.Count > 0 && (!_hasTakenWrite || _waiting.Count == 0);
            if ((_hasTakenWrite ? _writes : _waiting).TryDequeue(out work!)) return true;
            _threads--;
            return false;
        }
    }
}
