using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal;

/// <summary>Knows how much of a log is durable, and when it must be flushed. Only the log's owner may call the methods.</summary>
internal sealed class LogFlushes(PartitionLog log, Offset flushed, long nowMs)
{
    /// <summary>The flush of closed segments waits for their write-back until the log has closed more than this many.</summary>
    private const int MaxRollsBeforeFlush = 2;

    private readonly WriteBack _writeBack = new();
    private long _recoveryPoint = flushed.Value;
    private long _lastFlushMs = nowMs;
    private bool _hasUnflushedNames = true;

    /// <summary>The offset after the last producer reset. An earlier process may have left one in the page cache.</summary>
    private Offset _resetEnd = log.Config.IsMirrored ? log.LogEndOffset : Offset.Zero;

    /// <summary>The segments that were closed since the last flush. One from before the start counts too: compaction waits for its flush,
    /// and on a quiet log no later segment would cause that.</summary>
    private int _rolls = flushed < log.Segments.Active.BaseOffset && log.SegmentCount > 1 ? 1 : 0;

    /// <summary>All records below this offset are flushed. Any thread may read it.</summary>
    public Offset RecoveryPoint => new(Volatile.Read(ref _recoveryPoint));

    /// <summary>The number of records that a power cut may lose.</summary>
    public long UnflushedRecords => Math.Max(log.LogEndOffset - RecoveryPoint, 0);

    public bool HasUnflushedSegments => _rolls > 0 || RecoveryPoint < log.Segments.Active.BaseOffset;

    /// <summary>A producer reset is flushed even with <c>write.caching</c>, because nothing writes it again after a mirror's promotion.
    /// Without it, the source's producers would fence the new ones that have the same IDs.</summary>
    public bool HasUnflushedReset => RecoveryPoint < Offset.Min(_resetEnd, log.LogEndOffset);

    /// <summary>True if the kernel will probably slow down the writer, because it is far ahead of the disk.</summary>
    public bool IsBehind => _writeBack.IsBehind && !log.Config.HasFlushRule;

    /// <summary>True if a step of write-back should run, and before a flush that is due: that flush would send all bytes to the disk at
    /// once. A log with <c>flush.messages</c> or <c>flush.ms</c> has only its flushes, which a step must not delay.</summary>
    public bool IsWriteBackDue => _writeBack.IsDue && _rolls <= MaxRollsBeforeFlush && !log.Config.HasFlushRule;

    /// <summary>True if <c>flush.messages</c>, <c>flush.ms</c> or a closed segment requires a flush.</summary>
    public bool IsDue(long nowMs) =>
        _rolls > 0
        || (UnflushedRecords > 0 && (UnflushedRecords >= log.Config.FlushMessages || nowMs - _lastFlushMs >= log.Config.FlushMs));

    public void Written(long bytes, bool hasCreatedFiles)
    {
        _writeBack.Add(bytes);
        _hasUnflushedNames |= hasCreatedFiles;
    }

    public void ResetStaged(Offset end) => _resetEnd = end;

    public void Rolled()
    {
        _rolls++;
        _hasUnflushedNames = true;
    }

    public void Truncated(Offset end) => Volatile.Write(ref _recoveryPoint, Math.Min(_recoveryPoint, end.Value));

    /// <summary>Works like <see cref="Begin"/>, for the next step of <see cref="WriteBack"/>.</summary>
    public PendingFlush BeginWriteBack() => new(log.Files, log.Directory, Offset.Zero) { Step = _writeBack.TakeStep(log.Segments) };

    /// <summary>Writes the new frames, and collects the files to flush.</summary>
    public PendingFlush Begin()
    {
        var segments = log.Segments;
        // A segment may have been closed after its last record was flushed, and its frames were not.
        var unflushed = segments.All.AsSpan()[segments.IndexOf(RecoveryPoint + -1)..];
        var flush = new PendingFlush(log.Files, log.Directory, log.LogEndOffset)
        {
            Truncations = log.Truncations,
            FlushesMark = log.Config.FlushesMark,
            ClosesSegment = _rolls > 0,
            FlushesNames = _hasUnflushedNames && log.HasFolder,
        };
        foreach (var segment in unflushed)
        {
            if (!segment.HasFiles) continue;
            log.UnlessDiskIsFull(segment, static segment => segment.WriteOut());
            segment.FlushIn(flush, isClosed: segment != segments.Active);
            flush.Marked = segment.Frames;
        }
        _hasUnflushedNames = false;
        _rolls = 0;
        _writeBack.Clear();
        return flush;
    }

    /// <summary>Advances the recovery point to the end of a flush that has succeeded.</summary>
    public void Complete(PendingFlush flush, long? nowMs)
    {
        if (flush.Step is not null) return;
        _lastFlushMs = nowMs ?? _lastFlushMs;
        // After a truncation meanwhile, the offsets may belong to other records.
        if (!flush.IsDone || flush.UpTo <= RecoveryPoint || flush.Truncations != log.Truncations) return;
        Invariant.Holds(flush.UpTo <= log.LogEndOffset);
        Volatile.Write(ref _recoveryPoint, flush.UpTo.Value);
    }
}
