using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Integrity;

/// <summary>What is known to be wrong with one log. Any thread may read it and add a range.</summary>
/// <remarks>The ranges are not stored. Corrupt bytes contradict their frames until they are repaired, so the next process finds them
/// again.</remarks>
internal sealed class LogCorruption
{
    private readonly Lock _gate = new();
    private ImmutableArray<OffsetRange> _ranges = [];
    private long _staleFrom = Offset.None.Value;

    /// <summary>The log start. A segment may have deleted records before it, whose corruption needs no repair.</summary>
    private Offset _start;

    /// <summary>The corrupt or missing offsets, in ascending order. The ranges neither overlap nor touch.</summary>
    public ImmutableArray<OffsetRange> Ranges => _ranges;

    /// <summary>The end of the log that recovery found missing, until <see cref="LogRepairing.AcknowledgeLostTail"/>.</summary>
    public LostTail? LostTail { get; internal set; }

    /// <summary>The producer states and aborted transactions may lack batches from this offset on. None means that they are
    /// right.</summary>
    public Offset StaleFrom => new(Volatile.Read(ref _staleFrom));

    /// <summary>True while the aborted transactions can't be trusted.</summary>
    public bool IsStale => !StaleFrom.IsNone;

    /// <summary>True if a reader has met a corrupt frame. Reads go on without it, but are slower.</summary>
    public bool HasBadFrames { get; internal set; }

    /// <summary>True if the stale state can be rebuilt now, because no batch after <see cref="StaleFrom"/> is corrupt.</summary>
    public bool CanReplay => StaleFrom is { IsNone: false } from && FirstFrom(from) is null;

    /// <summary>True if the log's maintenance can rebuild something from the batches.</summary>
    public bool CanRebuild => CanReplay || (HasBadFrames && _ranges.IsEmpty);

    /// <summary>Returns the first range that contains the offset or follows it.</summary>
    public OffsetRange? FirstFrom(Offset offset)
    {
        foreach (var range in _ranges)
            if (range.To > offset)
                return range;
        return null;
    }

    public bool Contains(Offset offset) => FirstFrom(offset) is { } range && range.Contains(offset);

    public bool Overlaps(OffsetRange other) => FirstFrom(other.From) is { } range && range.Overlaps(other);

    /// <param name="isCurrent">Runs within the lock. False means that the log has changed since the range was found.</param>
    /// <returns>True if the range has offsets that were not known to be corrupt.</returns>
    internal bool Add(OffsetRange range, Func<bool>? isCurrent = null)
    {
        lock (_gate)
        {
            range = range with { From = Offset.Max(range.From, _start) };
            if (range.IsEmpty || isCurrent?.Invoke() == false || _ranges.Any(known => known.Intersect(range) == range)) return false;
            var touching = _ranges.Where(known => known.To >= range.From && known.From <= range.To).ToList();
            var joined = touching.Aggregate(range, (a, b) => new(Offset.Min(a.From, b.From), Offset.Max(a.To, b.To)));
            _ranges = [.. _ranges.Except(touching).Append(joined).OrderBy(each => each.From.Value)];
            return true;
        }
    }

    /// <summary>Replaces what is known about these offsets, in one step, so that no reader passes a range that remains.</summary>
    internal void Replace(OffsetRange within, IEnumerable<OffsetRange> remaining)
    {
        lock (_gate)
        {
            var next = new LogCorruption();
            foreach (var known in _ranges)
            {
                next.Add(known with { To = Offset.Min(known.To, within.From) });
                next.Add(known with { From = Offset.Max(known.From, within.To) });
            }
            foreach (var range in remaining) next.Add(range);
            _ranges = next._ranges;
        }
    }

    /// <summary>Forgets the offsets that the log no longer has.</summary>
    internal void KeepOnly(OffsetRange log)
    {
        lock (_gate)
        {
            _start = log.From;
            if (_ranges.Any(range => range.Intersect(log) != range))
                _ranges = [.. _ranges.Select(range => range.Intersect(log)).Where(range => !range.IsEmpty)];
        }
    }

    internal void MarkStale(Offset from)
    {
        lock (_gate) Volatile.Write(ref _staleFrom, (StaleFrom.IsNone ? from : Offset.Min(StaleFrom, from)).Value);
    }

    internal void ClearStale() => Volatile.Write(ref _staleFrom, Offset.None.Value);
}

/// <summary>Records that a log had at its end before it was opened.</summary>
/// <param name="From">The log end offset after recovery.</param>
/// <param name="Flushed">The log had flushed the records up to this offset. It is <paramref name="From"/> if all of those are
/// left.</param>
/// <param name="Committed">The records up to this offset were committed. It is <paramref name="From"/> if all of those are left.</param>
internal sealed record LostTail(Offset From, Offset Flushed, Offset Committed)
{
    /// <summary>Returns the part after a log start, or null if all lost records were deleted.</summary>
    public LostTail? After(Offset start) =>
        Offset.Max(Flushed, Committed) > start ? new(start, Offset.Max(Flushed, start), Offset.Max(Committed, start)) : null;
}
