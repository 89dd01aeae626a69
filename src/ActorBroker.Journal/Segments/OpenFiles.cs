using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Segments;

/// <summary>
/// A cache of open log files. When it exceeds its limit, files that have not been used recently are closed, and reopened on demand. Idle
/// partitions therefore hold no file handles, and the open file limit does not cap the number of partitions.
/// </summary>
internal sealed class OpenFiles(int maxIdle)
{
    /// <summary>Limits the search for a file to close when most are in use.</summary>
    private const int MaxSteps = 16;

    public static readonly OpenFiles OfProcess = new(FileHandles.OfProcess.IdleLogFiles);

    private readonly Lock _gate = new();
    private readonly LinkedList<SharedFile> _files = new();

    public int Count
    {
        get
        {
            lock (_gate) return _files.Count;
        }
    }

    public void Add(LinkedListNode<SharedFile> opened)
    {
        lock (_gate) _files.AddLast(opened);
    }

    public void Remove(LinkedListNode<SharedFile> closed)
    {
        lock (_gate) _files.Remove(closed);
    }

    /// <summary>Closes idle files above the maximum. The caller must not hold the lock of a file.</summary>
    public void CloseSurplus()
    {
        for (var step = 0; step < MaxSteps && TakeOldest() is { } oldest; step++) oldest.CloseIfIdle();
    }

    /// <returns>Null if no more files are open than allowed.</returns>
    private SharedFile? TakeOldest()
    {
        lock (_gate)
        {
            if (_files.Count <= maxIdle) return null;
            var first = _files.First!;
            _files.RemoveFirst();
            _files.AddLast(first); // If the file is not closed now, all others come before it.
            return first.Value;
        }
    }
}
