using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>The cursor of a queue with priorities or a byte limit. It scans each record once for its level and size, and keeps only the
/// sums. A level that has fallen behind the scan reads the log again when it is the highest one with messages, so the backlog can be
/// far larger than the memory.</summary>
internal sealed class ScanningCursor(QueueSettings settings, QueuePosition position, Backlog backlog, Offset deliveredBelow)
    : QueueCursor(position, backlog, deliveredBelow)
{
    /// <summary>For each level, the offset before which all its records are finished or in flight. If the level has unread messages, its
    /// next load begins there.</summary>
    private readonly Offset[] _next = new Offset[QueuePriorities.LevelsOf(settings)];

    /// <summary>The level for which the last load has begun.</summary>
    private int _loading;

    /// <summary>The highest log start offset that a read has reported.</summary>
    private Offset _logStart;

    /// <summary>The scan has added the dead letters before this offset. Unlike <see cref="QueueCursor.Counted"/>, it never goes
    /// back.</summary>
    private Offset _deadLettersEnd;

    public static bool IsNeeded(QueueSettings settings) => QueuePriorities.LevelsOf(settings) > 1 || settings.MaxBytes >= 0;

    public override bool HasUnloaded(Offset end) => Counted < end || Backlog.UnreadOf(Backlog.TopLevel) > 0;

    public override Offset BeginLoad(int loadBytes)
    {
        _loading = Backlog.TopLevel;
        var wantsRecords = HasRoom && Backlog.Levels[_loading] is { Unread: > 0 } level && level.NewBytes < ShareOf(loadBytes) / 2;
        return wantsRecords ? _next[_loading] : Offset.None;
    }

    public override void Load(IPulledRecords read, int loadBytes)
    {
        var level = _loading;
        // A purge or a deletion may have changed the level since the read began.
        if (Backlog.UnreadOf(level) == 0 || read.From > _next[level]) return;
        var end = read.VisitRecords(new Loader(this, level, ShareOf(loadBytes)));
        _next[level] = Offset.Max(_next[level], Offset.Min(end, Counted));
        if (_next[level] >= Counted) Backlog.ClearUnread(level); // The log has lost the remaining records since the scan.
    }

    public override void Count(IPulledRecords read, int loadBytes)
    {
        // A read that began after the scanned records is useless: a deletion has restarted the scan meanwhile.
        if (read.From <= Counted) Counted = Offset.Max(read.VisitRecords(new Scanner(this, loadBytes)), Counted);
    }

    public override void SkipTo(Offset end)
    {
        Counted = Offset.Max(Counted, end);
        for (var level = 0; level < _next.Length; level++)
        {
            Backlog.ClearUnread(level);
            _next[level] = Offset.Max(_next[level], Counted);
        }
    }

    public override long SkipDeleted(Offset logStart)
    {
        if (logStart <= _logStart) return 0;
        _logStart = logStart;
        var firstUnread = Counted;
        for (var level = 0; level < _next.Length; level++)
            if (Backlog.UnreadOf(level) > 0) firstUnread = Offset.Min(firstUnread, _next[level]);
        if (logStart <= firstUnread) return 0;

        // The sums don't tell which levels have lost records, so the scan starts again.
        for (var level = 0; level < _next.Length; level++)
        {
            if (Backlog.UnreadOf(level) == 0) _next[level] = Offset.Max(_next[level], Counted);
            Backlog.ClearUnread(level);
        }

        Counted = logStart;
        return Position.CountUnfinished(firstUnread, logStart);
    }

    protected override void Pass()
    {
        Span<Offset> heads = stackalloc Offset[_next.Length];
        for (var index = 0; index < heads.Length; index++)
        {
            var level = Backlog.Levels[index];
            heads[index] = level is not null && level.New.TryPeek(out var first) ? first.Offset
                : level is { Unread: > 0 } ? _next[index]
                : Counted;
        }

        // Levels above all that were used have finished nothing. If they passed the backlog, the log cleaner would read it in vain.
        var top = heads.Length - 1;
        while (top > 0 && Backlog.Levels[top] is null) top--;
        heads[top..].Fill(heads[top]);
        Position.Pass(heads);
    }

    /// <summary>The levels with messages share the memory, because those that wait keep what they have loaded.</summary>
    private int ShareOf(int loadBytes)
    {
        var used = 0;
        foreach (var level in Backlog.Levels)
            if (level is { IsEmpty: false }) used++;
        return loadBytes / Math.Max(used, 1);
    }

    private void Scan(in RecordView record, int maxBytes)
    {
        if (record.Offset < Counted) return;
        var level = QueuePriorities.LevelOf(record, settings);
        if (record.Offset < _next[level] || Position.IsFinished(record.Offset, level, out var history)) return;
        if (history.Cause is not DeadLetterCause.None)
        {
            // A dead letter is no longer part of the backlog, so it must neither wait for its level nor be purged with it.
            if (record.Offset >= _deadLettersEnd) Add(record, history, maxBytes);
            _deadLettersEnd = Offset.Max(_deadLettersEnd, record.Offset + 1);
            return;
        }

        var isNext = Backlog.UnreadOf(level) == 0;
        if (isNext && Backlog.NewBytes < maxBytes && HasRoom)
        {
            Add(record, history, maxBytes);
            _next[level] = record.Offset + 1;
            return;
        }

        if (isNext) _next[level] = record.Offset;
        Backlog.AddUnread(level, 1, record.Value.Length);
    }

    private bool TryLoad(in RecordView record, int level, int maxBytes)
    {
        if (record.Offset < _next[level]) return true;
        if (record.Offset >= Counted || Backlog.UnreadOf(level) == 0) return false;
        if (QueuePriorities.LevelOf(record, settings) != level || Position.IsFinished(record.Offset, level, out var history)) return true;
        if (history.Cause is not DeadLetterCause.None) return true; // The scan has added it.
        if (Backlog.Levels[level]!.NewBytes >= maxBytes || !HasRoom) return false;
        Backlog.AddUnread(level, -1, -Math.Min(record.Value.Length, Backlog.Levels[level]!.UnreadBodyBytes));
        Add(record, history, maxBytes);
        _next[level] = record.Offset + 1;
        return true;
    }

    private sealed class Scanner(ScanningCursor cursor, int loadBytes) : IRecordVisitor
    {
        public bool TryTake(in RecordView record, CompressionCodec codec)
        {
            cursor.Scan(record, 2 * loadBytes);
            return true;
        }
    }

    private sealed class Loader(ScanningCursor cursor, int level, int loadBytes) : IRecordVisitor
    {
        public bool TryTake(in RecordView record, CompressionCodec codec) => cursor.TryLoad(record, level, 2 * loadBytes);
    }
}
