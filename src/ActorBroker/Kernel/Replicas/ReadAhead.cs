using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Loads and verifies a reader's next records while its current ones are being sent, if they come from the disk or from a
/// backlog.</summary>
/// <remarks>It stays one fetch ahead of one reader, so it takes little of the page cache and of the disk's threads.</remarks>
internal sealed class ReadAhead(ReplicaEnvironment environment, ReplicaDisk disk)
{
    /// <summary>The kernel's own read-ahead covers smaller reads, and they are verified quickly.</summary>
    private const int MinBytes = 128 << 10;

    private const int MaxBytes = 8 << 20;

    /// <summary>The last load that was started, or null.</summary>
    private Load? _load;

    /// <summary>The end of the last large range, and the time at which it was found.</summary>
    private (Offset End, long AtMs) _previous = (Offset.None, 0);

    private sealed class Load(Offset from)
    {
        public Offset From => from;

        public TaskCompletionSource<Loaded> Done { get; } = new();
    }

    private readonly record struct Loaded(bool WasCold, VerifiedBytes Verified);

    public bool IsLoading(Offset from) => _load is { Done.Task.IsCompleted: false } && _load.From == from;

    /// <summary>Returns the bytes that are ready for a reader at this offset.</summary>
    public VerifiedBytes VerifiedFrom(Offset from) => LoadedFrom(from).Verified;

    /// <summary>Starts loading the records after a range that is about to be sent, if its reader is likely to wait for them.</summary>
    /// <param name="hasWaited">True if the reader has waited for a thread of the disk.</param>
    /// <param name="upTo">The reader may read up to this offset.</param>
    public void After(LogRange range, bool hasWaited, Offset from, Offset upTo, int maxBytes)
    {
        if (_load is { Done.Task.IsCompleted: false } || range.LengthBytes < MinBytes || range.EndOffset >= upTo) return;
        var nowMs = environment.NowMs;
        // For a slower reader, the records would have to be verified twice.
        var isQuick = _previous.End == from && nowMs - _previous.AtMs < VerifiedBytes.FreshMs / 2;
        _previous = (range.EndOffset, nowMs);
        if (!hasWaited && !LoadedFrom(from).WasCold && !(isQuick && range.IsBacklog)) return;
        _load = new(range.EndOffset);
        Start(_load, disk.PartitionLog!, upTo, Math.Min(maxBytes, MaxBytes));
    }

    /// <summary>Runs a read on a thread that may wait for the disk. If its records are being loaded, it runs afterwards, so that they are
    /// not read twice.</summary>
    public void Schedule(Offset from, Action<VerifiedBytes> read)
    {
        var load = _load?.From == from ? _load.Done.Task : Task.FromResult(default(Loaded));
        _ = load.ContinueWith(
            done => disk.Load(() => read(done.Result.Verified)), default, TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default);
    }

    private Loaded LoadedFrom(Offset from) =>
        _load is { Done.Task.IsCompleted: true } && _load.From == from ? _load.Done.Task.Result : default;

    /// <summary>This is a method of its own, because its closure would be allocated for each fetch.</summary>
    private void Start(Load load, PartitionLog log, Offset upTo, int maxBytes) => disk.Load(() =>
    {
        var loaded = default(Loaded);
        try
        {
            if (!log.IsClosed) loaded = TryRead(refusesWaits: true) ?? TryRead(refusesWaits: false) ?? default;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) || log.IsClosed)
        {
            // The reader's own request meets the same failure, and reports it.
        }
        finally
        {
            load.Done.SetResult(loaded);
        }

        Loaded? TryRead(bool refusesWaits)
        {
            try
            {
                using var refusal = DiskWaits.Refuse(refusesWaits);
                log.TryRead(load.From, upTo, maxBytes, minOneBatch: true, out var range, nowMs: environment.NowMs);
                range.Dispose();
                return new(WasCold: !refusesWaits, range.Verified);
            }
            catch (WouldWaitException)
            {
                return null;
            }
        }
    });
}
