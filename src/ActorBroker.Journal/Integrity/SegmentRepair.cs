using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Writes a new segment from the intact batches of a corrupt one, and from batches that the caller gets elsewhere. It works by
/// offsets, not by positions, so the other log may be compacted differently.</summary>
/// <remarks>
/// The caller alternates between two states. While <see cref="Needed"/> is null it calls <see cref="Continue"/>; otherwise it calls
/// <see cref="Fill"/> or <see cref="Leave"/>. At <see cref="IsDone"/>, the log's owner calls <see cref="LogRepairing.Install"/>. Any
/// thread may make a call, but only one at a time.
/// </remarks>
internal sealed class SegmentRepair : IDisposable
{
    private const int StepBytes = 1 << 20;

    private readonly PartitionLog _log;
    private readonly long _nowMs;
    private readonly List<OffsetRange> _remaining = [];
    private readonly List<EpochStart> _epochs = [];
    private readonly SegmentWalk _own;

    /// <summary>The corrupt segment's aborted transactions, by their markers.</summary>
    private readonly Dictionary<Offset, Abort> _aborts;
    private SegmentWriter? _writer;
    private bool? _knowsAllAborts;

    /// <summary>True if the walk stands on a batch that is not written yet.</summary>
    private bool _hasOwnBatch;
    private bool _isOwnDone;

    /// <param name="at">A corrupt offset, which <see cref="LogRepairing.PrepareRepair"/> has put into a closed segment.</param>
    /// <exception cref="IOException">The disk has failed.</exception>
    public SegmentRepair(PartitionLog log, Offset at, long nowMs)
        : this(log, at, keptFrom: Offset.Zero, nowMs)
    {
    }

    private SegmentRepair(PartitionLog log, Offset at, Offset keptFrom, long nowMs)
    {
        _log = log;
        _nowMs = nowMs;
        Truncations = log.Truncations;
        Source = log.Segments.Of(at);
        _aborts = (Source.Aborts?.Intact() ?? []).DistinctBy(abort => abort.Marker).ToDictionary(abort => abort.Marker);
        MayLackAborts = _aborts.Count < Source.Aborts?.Count;
        _own = new SegmentWalk(log, Source, keptFrom > Source.BaseOffset ? FrameKey.Of(keptFrom) : FrameKey.Start);
        Offsets = _own.Offsets with { From = Offset.Max(_own.Offsets.From, keptFrom) };
    }

    /// <summary>The offsets that the repair needs next, or null.</summary>
    public OffsetRange? Needed { get; private set; }

    public bool IsDone { get; private set; }

    /// <summary>The bytes that were taken from elsewhere.</summary>
    public long FilledBytes { get; private set; }

    internal PartitionLog Log => _log;

    internal int Truncations { get; }

    internal LogSegment Source { get; }

    internal LogSegment Target => Writer.Segment;

    /// <summary>The offsets of the new segment. Its start may move down to that of a first batch that contains the log start.
    /// A placeholder may stand for many segments, so its repair ends when one is full.</summary>
    internal OffsetRange Offsets { get; private set; }

    /// <summary>The offsets of the new segment that are still corrupt.</summary>
    internal IReadOnlyList<OffsetRange> Remaining => _remaining;

    /// <summary>The leader epochs of filled batches that the log's epochs do not show.</summary>
    internal IReadOnlyList<EpochStart> Epochs => _epochs;

    /// <summary>True if the aborted transactions must be rebuilt from the new segment on.</summary>
    internal bool MayLackAborts { get; private set; }

    /// <summary>True if a filled batch belongs to a transaction.</summary>
    internal bool HasTransactions { get; private set; }

    /// <summary>The files belong to the log, also if installing them has failed.</summary>
    internal bool IsOfLog { get; set; }

    private SegmentWriter Writer => _writer ??= new(_log, Offsets.From, Truncations, _nowMs);

    /// <summary>Begins a repair of the first segment that leaves out the batches before the log start. It follows
    /// <see cref="LogMaintaining.PrepareDroppingPrefix"/>.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static SegmentRepair WithoutPrefix(PartitionLog log, long nowMs)
    {
        var start = log.LogStartOffset;
        return new(log, start, keptFrom: start, nowMs);
    }

    /// <summary>Returns whether a batch of another log helps to repair these offsets.</summary>
    /// <inheritdoc cref="Fill"/>
    public static bool CanUse(PartitionLog log, in RecordBatchHeader batch, OffsetRange needed, Offset committed)
    {
        if (batch.NextOffset <= needed.From) return false;
        var isWithin = batch.NextOffset <= needed.To && (batch.BaseOffset >= needed.From || needed.From == log.LogStartOffset);
        if (!isWithin && batch.RecordCount > 0 && batch.BaseOffset < needed.To) return false;
        if (batch.BaseOffset >= needed.To && batch.NextOffset <= committed) return true; // It only shows that nothing is left before it.
        // Two logs have the same records wherever they have the same leader epoch. A log that was copied after a compaction may not know
        // that the next epoch began earlier, so a committed batch may have that one.
        var own = log.Epochs.At(batch.LastOffset);
        if (batch.NextOffset > committed) return own == batch.LeaderEpoch;
        var end = Offset.Max(log.Damage.FirstFrom(needed.From)?.To ?? needed.To, Offset.Max(needed.To, batch.LastOffset));
        // A log that has lost its manifest knows only the epochs of its intact batches, and may have none.
        var next = log.Epochs.At(log.Epochs.Entries is [var first, ..] ? Offset.Max(end, first.StartOffset) : end);
        return own <= batch.LeaderEpoch && (next.IsNone || batch.LeaderEpoch <= next);
    }

    /// <summary>Returns whether the log itself has an intact batch within these offsets, as after a read error that has passed.</summary>
    /// <exception cref="IOException">The disk has failed.</exception>
    public static bool HasOwnBatch(PartitionLog log, OffsetRange range)
    {
        foreach (var segment in log.Segments.All.Where(segment => range.Overlaps(new(segment.BaseOffset, segment.EndOffset))))
        {
            using var walk = new SegmentWalk(log, segment, FrameKey.Of(range.From), neededBytes: 0);
            while (walk.MoveNext() && walk.Batches.Header.BaseOffset < range.To)
                if (walk.Batches.NextOffset > range.From) return true;
        }
        return false;
    }

    /// <summary>Copies about a megabyte of the segment's own batches, or finishes the new segment.</summary>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public void Continue()
    {
        while (Needed is null && !_isOwnDone && !(_writer?.BufferedBytes >= StepBytes))
        {
            if (_hasOwnBatch && _own.Batches.NextOffset > Offsets.From) AddOwn();
            _hasOwnBatch = _own.MoveNext();
            _isOwnDone = !_hasOwnBatch;
            if (_own.Batches.Gap is not { IsEmpty: false } gap) continue;
            // Offsets below the log start are deleted, so no replica needs to have them.
            Need(gap with { From = Offset.Max(gap.From, _log.LogStartOffset) });
            if (Needed is null) AddEmpty(gap.Intersect(Offsets));
        }
        _writer?.WriteOut();
        if (Needed is not null || !_isOwnDone) return;
        Writer.Finish(Offsets.To);
        IsDone = true;
    }

    /// <summary>Takes the batches that continue <see cref="Needed"/>.</summary>
    /// <param name="batches">Consecutive batches of another log, which has no others from the first needed offset on.</param>
    /// <param name="committed">The batches below this offset are known to be part of this log's history.</param>
    /// <returns>False if the first batch can't be used.</returns>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public bool Fill(ReadOnlySpan<byte> batches, Offset committed)
    {
        var before = Needed;
        foreach (var batch in new RecordBatches(batches))
            if (Needed is not { } needed || !TryFill(batch, needed, committed)) break;
        _writer?.WriteOut();
        return Needed != before;
    }

    /// <summary>Leaves the needed offsets below <paramref name="end"/> corrupt.</summary>
    public void Leave(Offset end)
    {
        var needed = Needed ?? throw new InvalidOperationException("The repair needs no offsets.");
        var left = needed.Intersect(new(needed.From, end));
        _knowsAllAborts ??= _aborts.Count == (Source.Aborts?.Count ?? 0) && Source.Frames.CountsAllAborts();
        Writer.AddHole(left.To, AbortsIn(left), _knowsAllAborts.Value);
        _remaining.Add(left);
        Need(needed with { From = end });
    }

    public void Dispose()
    {
        _own.Dispose();
        _writer?.Dispose();
        if (!IsOfLog) _writer?.Segment.Unlink();
    }

    private bool TryFill(in RecordBatchSlice batch, OffsetRange needed, Offset committed)
    {
        var header = batch.Header;
        if (!CanUse(_log, header, needed, committed) || header.Crc != RecordBatchHeader.ComputeCrc(batch.Bytes)) return false;
        if (header.NextOffset > needed.To)
        {
            // The other log has no records with these offsets any more.
            AddEmpty(needed);
            Needed = null;
            return true;
        }
        var covered = needed with { To = header.NextOffset };
        var hidesAborts = header.RecordCount == 0 && AbortsIn(covered).Count > 0;
        if (!hidesAborts && (header.BaseOffset >= needed.From || StartsLogWith(header, needed))) Add(batch.Bytes);
        else if (header.RecordCount == 0) AddEmpty(covered);
        else return false;
        if (_log.Epochs.At(header.LastOffset) != header.LeaderEpoch) _epochs.Add(new(header.LeaderEpoch, header.BaseOffset));
        // This log may have copied a transaction after compaction had removed its first records, which it now has.
        MayLackAborts |= header.Attributes.IsTransactional && _log.Config.IsCompacted;
        HasTransactions |= header.Attributes.IsTransactional;
        FilledBytes += batch.Bytes.Length;
        Need(needed with { From = header.NextOffset });
        if (Needed is null || !Source.IsPlaceholder || FilledBytes < _log.Config.SegmentBytes) return true;
        Offsets = Offsets with { To = header.NextOffset };
        Needed = null;
        return true;
    }

    /// <summary>After DeleteRecords, the log may start within a batch.</summary>
    private bool StartsLogWith(in RecordBatchHeader batch, OffsetRange needed)
    {
        if (needed.From != _log.LogStartOffset) return false;
        if (batch.BaseOffset >= Offset.Max(_own.Batches.Gap.From, Offsets.From)) return true;
        if (_writer is not null || Source != _log.Segments.All[0]) return false;
        Offsets = Offsets with { From = batch.BaseOffset };
        return true;
    }

    private void AddOwn()
    {
        Offsets = Offsets with { From = Offset.Min(Offsets.From, _own.Batches.Header.BaseOffset) };
        Add(_own.Batches.Bytes);
    }

    private void Need(OffsetRange range) => Needed = range.IsEmpty ? null : range;

    /// <summary>Fills offsets with batches without records. Their abort markers are written again, or a consumer would go on skipping the
    /// producer's records.</summary>
    private void AddEmpty(OffsetRange range)
    {
        foreach (var abort in AbortsIn(range))
        {
            AddOnlyEmpty(range with { To = abort.Marker });
            var producerId = abort.Transaction.ProducerId;
            Add(EmptyBatches.Marker(ControlRecordType.Abort, producerId, abort.ProducerEpoch, abort.Marker, _log.Epochs));
            range = range with { From = abort.Marker + 1 };
        }
        AddOnlyEmpty(range);
    }

    private void AddOnlyEmpty(OffsetRange range)
    {
        // A follower whose log ends within the range would refuse a batch that covers all of it.
        if (!range.IsEmpty) Add(EmptyBatches.Of(_log.Config.IsCompacted ? range with { From = range.To + -1 } : range, _log.Epochs));
    }

    private List<Abort> AbortsIn(OffsetRange range) =>
    [
        .. _aborts.Values
            .Where(abort => range.Contains(abort.Marker) && abort.Marker >= _log.LogStartOffset && abort.Transaction.HasRecords)
            .OrderBy(abort => abort.Marker.Value),
    ];

    private void Add(ReadOnlySpan<byte> batches) => Writer.Add(batches, AbortAt, Source.LastWriteMs);

    private Abort? AbortAt(Offset marker)
    {
        if (_aborts.TryGetValue(marker, out var abort)) return abort;
        MayLackAborts = true;
        return null;
    }
}
