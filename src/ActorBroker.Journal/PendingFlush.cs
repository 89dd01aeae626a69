using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>The files of one log that are to be flushed. They need not be open meanwhile, and files of deleted segments are
/// skipped. A step of write-back is a flush without such files, which confirms no records.</summary>
internal sealed class PendingFlush
{
    private readonly ILogFileSystem _files;
    private readonly string _directory;
    private readonly List<SharedFile> _written = [];
    private Action? _progressed;

    internal PendingFlush(ILogFileSystem files, string directory, Offset upTo)
    {
        _files = files;
        _directory = directory;
        UpTo = upTo;
    }

    /// <summary>The log's end at <see cref="LogFlushes.Begin"/>, or zero for a step of write-back.</summary>
    public Offset UpTo { get; }

    public bool IsDone { get; private set; }

    public LogStorageException? Failure { get; private set; }

    internal bool FlushesNames { get; init; }

    /// <summary>The file that gets the <see cref="FlushedMark"/> after the flush, or null.</summary>
    internal FrameFile? Marked { get; set; }

    /// <inheritdoc cref="LogConfig.FlushesMark"/>
    internal bool FlushesMark { get; init; }

    /// <summary>Also makes the mark durable, if it can. With <c>write.caching</c>, no other flush would.</summary>
    internal bool ClosesSegment { get; init; }

    internal WriteBackStep? Step { get; init; }

    /// <summary>How often the log was truncated before.</summary>
    internal int Truncations { get; init; }

    /// <exception cref="LogStorageException">The flush failed.</exception>
    public void Run() => RunAll([this]);

    /// <summary>Flushes several logs together, which takes the disk less time than one after the other.</summary>
    /// <param name="progressed">Runs after each call to the disk, so that a long series of calls is not mistaken for a stall.</param>
    /// <exception cref="LogStorageException">
    /// A flush failed and has its <see cref="Failure"/> set; flushes without one are done.
    /// </exception>
    public static void RunAll(IReadOnlyList<PendingFlush> flushes, Action? progressed = null)
    {
        LogStorageException? failure = null;
        foreach (var flush in flushes)
        {
            flush._progressed = progressed;
            flush.StartAll();
        }
        foreach (var flush in flushes)
        {
            try
            {
                flush.FlushAll();
            }
            catch (Exception e) // After an exception of any type, unflushed records must not count as flushed.
            {
                failure = flush.Failure = new LogStorageException(
                    LogStorageFailure.Offline, flush._directory, $"Flushing {flush._directory}: {e.Message}", e);
            }
        }
        if (failure is not null) throw failure;
    }

    internal void Add(SharedFile file) => _written.Add(file);

    private void StartAll()
    {
        try
        {
            foreach (var file in _written) Do(file, static (_, opened) => opened.StartFlush());
        }
        catch (Exception) // An exception of any type must not keep the other logs of the group from being flushed.
        {
            // Starting is only a hint. The flush itself reports the error.
        }
    }

    private void FlushAll()
    {
        // A step is not worth a file handle, and a failure to get one would take the log offline.
        if (Step is { File.IsOpen: true } step) WriteInPieces(step);
        foreach (var file in _written) Do(file, static (shared, _) => shared.Flush());
        if (FlushesNames) _files.FlushDirectory(_directory);
        _progressed?.Invoke();
        RaiseMark();
        IsDone = true;
    }

    private void RaiseMark()
    {
        try
        {
            if (Marked is not { } frames) return;
            Do(frames.Shared, (shared, opened) =>
            {
                frames.WriteMark(opened, new(Truncations, UpTo));
                if (FlushesMark || ClosesSegment) shared.Flush();
            });
        }
        catch (IOException e) when (!FlushesMark && LogStorageException.KindOf(e)
            is LogStorageFailure.DiskFull or LogStorageFailure.OutOfHandles or LogStorageFailure.InUse)
        {
            // The records are flushed. A mark that is too low only knows less, and the next flush raises it.
        }
    }

    private void WriteInPieces(WriteBackStep step)
    {
        Do(step.File, (shared, _) => shared.Sync(opened =>
        {
            for (var at = step.From; at < step.To; at += WriteBack.PieceBytes)
            {
                opened.WriteBack(at, Math.Min(WriteBack.PieceBytes, step.To - at));
                _progressed?.Invoke();
            }
        }));
        // On ext4, each flush empties the disk's cache. Unlike a flush of the segment, that of its folder sends no further records.
        try
        {
            if (step.EmptiesDiskCache) _files.FlushDirectory(_directory);
        }
        catch (IOException e) when (LogStorageException.KindOf(e) == LogStorageFailure.OutOfHandles)
        {
            // The step confirms no records, and a later step empties the cache.
        }
    }

    private void Do(SharedFile file, Action<SharedFile, ILogFile> action)
    {
        if (file.IsDeleted) return;
        ILogFile opened;
        try
        {
            opened = file.Acquire();
        }
        catch (FileNotFoundException) when (file.IsDeleted)
        {
            return; // The segment was deleted and removed since the check above.
        }
        try
        {
            action(file, opened);
            _progressed?.Invoke();
        }
        finally
        {
            file.Release();
        }
    }
}
