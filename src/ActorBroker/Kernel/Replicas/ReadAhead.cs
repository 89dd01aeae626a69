using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Replicas;

/// <summary>Loads a reader's next records while its current ones are being sent, if they come from the disk.</summary>
/// <remarks>It stays one fetch ahead of one reader, so it takes little of the page cache and of the disk's threads.</remarks>
internal sealed class ReadAhead(ReplicaDisk disk)
{
    /// <summary>The kernel's own read-ahead covers smaller reads.</summary>
    private const int MinBytes = 128 << 10;

    private const int MaxBytes = 8 << 20;

    /// <summary>The last load that was started, or null.</summary>
    private Load? _load;

    private sealed class Load(Offset from)
    {
        public Offset From => from;

        /// <summary>The result tells whether the records came from the disk.</summary>
        public TaskCompletionSource<bool> Done { get; } = new();
    }

    /// <summary>Starts loading the records after a range that is about to be sent, if the range itself had to be loaded.</summary>
    /// <param name="isLoaded">True if the reader has waited for the disk.</param>
    /// <param name="upTo">The reader may read up to this offset.</param>
    public void After(LogRange range, bool isLoaded, Offset from, Offset upTo, int maxBytes)
    {
        if (_load is { Done.Task.IsCompleted: false } || range.LengthBytes < MinBytes || range.EndOffset >= upTo) return;
        if (!isLoaded && !(_load?.From == from && _load.Done.Task.Result)) return;
        _load = new(range.EndOffset);
        Start(_load, disk.PartitionLog!, upTo, Math.Min(maxBytes, MaxBytes));
    }

    /// <summary>Runs a read on a thread that may wait for the disk. If its records are being loaded, it runs afterwards, so that they are
    /// not read twice.</summary>
    public void Schedule(Offset from, Action read)
    {
        if (_load is { Done.Task.IsCompleted: false } load && load.From == from)
            _ = load.Done.Task.ContinueWith(
                _ => disk.Load(read), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        else disk.Load(read);
    }

    /// <summary>This is a method of its own, because its closure would be allocated for each fetch.</summary>
    private void Start(Load load, PartitionLog log, Offset upTo, int maxBytes) => disk.Load(() =>
    {
        var wasCold = false;
        try
        {
            wasCold = LoadIfCold(log, load.From, upTo, maxBytes);
        }
        finally
        {
            load.Done.SetResult(wasCold);
        }
    });

    /// <returns>True if the records were not in the page cache.</returns>
    private static bool LoadIfCold(PartitionLog log, Offset from, Offset upTo, int maxBytes)
    {
        try
        {
            if (log.IsClosed) return false;
            var isCold = !IsCached(log, from, upTo, maxBytes);
            if (isCold && log.TryRead(from, upTo, maxBytes, minOneBatch: true, out var range)) range.Dispose();
            return isCold;
        }
        catch (Exception e) when (LogStorageException.IsStorageError(e) || log.IsClosed)
        {
            return false; // The reader's own request meets the same failure, and reports it.
        }
    }

    private static bool IsCached(PartitionLog log, Offset from, Offset upTo, int maxBytes)
    {
        try
        {
            using var refusal = DiskWaits.Refuse();
            if (log.TryRead(from, upTo, maxBytes, minOneBatch: true, out var range)) range.Dispose();
            return true;
        }
        catch (WouldWaitException)
        {
            return false;
        }
    }
}
