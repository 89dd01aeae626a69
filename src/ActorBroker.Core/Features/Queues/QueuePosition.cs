using System.Collections.Immutable;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>What a durable queue remembers about a message that has left its backlog, but is not finished.</summary>
/// <param name="Deliveries">The deliveries that count for the delivery limit.</param>
/// <param name="Cause">Why the message waits for its dead letter, or none.</param>
internal readonly record struct DeliveryHistory(int Deliveries, DeadLetterCause Cause = DeadLetterCause.None);

/// <summary>The position of a durable queue: the messages that it never delivers again, and the history of those in flight.</summary>
/// <remarks>
/// <code>
/// state of a range  meaning
/// untouched         the messages are not finished, and have no history
/// Available         the message has a history from an earlier leader, and has not left this leader's backlog
/// Acquired          the message has left the backlog at least once, and is not finished
/// Passed            the messages from some priority level on are finished, and the others are untouched
/// Acknowledged      the messages are finished
/// </code>
/// Higher levels are always served first, so the Passed ranges form a staircase with at most one step for each level. The size of the
/// position therefore depends only on the messages in flight, however the priorities alternate in the log.
/// Invariant: <see cref="Start"/> is not Acknowledged, and no range begins before it.
/// </remarks>
internal sealed class QueuePosition : IPositionSource
{
    /// <summary>A delta must fit into one message between brokers. Further changes follow with the next delta.</summary>
    private const int MaxDeltaRanges = 30_000;

    private readonly RangeMap _ranges = new();
    private readonly ChangedOffsets _changed = new();

    /// <summary>For each level, the offset before which <see cref="Pass"/> has finished that level and all higher ones.</summary>
    private readonly Offset[] _passed;

    /// <summary>For each level, where its step of the stored staircase ends. <see cref="_passed"/> stays behind it until the messages that
    /// an earlier leader had in flight are delivered again.</summary>
    private readonly Offset[] _storedSteps;

    /// <summary>The stored offsets that a truncation has removed from the log. The first write must reset all of them.</summary>
    private StoredRange? _truncated;

    /// <summary>The offset from which on the last delta lacks the changes, or none if it has all.</summary>
    private Offset _omittedFrom = Offset.None;

    /// <param name="levels">The number of the queue's priority levels.</param>
    public QueuePosition(LoadedPosition stored, int levels = 1)
    {
        Start = Offset.Min(stored.State.Start, stored.ValidEnd);
        _passed = new Offset[levels];
        var storedEnd = stored.State.Start;
        foreach (var range in stored.State.Ranges)
        {
            storedEnd = range.Last + 1;
            if (range.First >= stored.ValidEnd) continue;
            var state = range.State is DeliveryState.Acquired ? DeliveryState.Available : range.State;
            _ranges.Set(range with { Last = Offset.Min(storedEnd, stored.ValidEnd) + -1, State = state });
        }

        AdvanceStart();
        _storedSteps = FindSteps(levels);
        if (storedEnd <= stored.ValidEnd) return;
        _truncated = StoredRange.Of(stored.ValidEnd, storedEnd, DeliveryState.Available);
        Version++;
    }

    /// <summary>All messages before this offset are finished.</summary>
    public Offset Start { get; private set; }

    public int RangeCount => _ranges.Count;

    public long Version { get; private set; }

    public bool IsWritePartial => !_omittedFrom.IsNone;

    /// <summary>Finishes the offsets from <paramref name="first"/> to before <paramref name="end"/>.</summary>
    /// <param name="level">The level of the messages at all of these offsets, or 0.</param>
    public void Finish(Offset first, Offset end, int level = 0)
    {
        if (end <= first || NextUnfinished(first) >= end) return;
        Version++;
        first = Offset.Max(first, Start);
        Set(Passed(first, end, level == 0 ? 0 : LevelAround(first, level)));
    }

    /// <summary>Records the history of messages that have left the backlog. It also shields them from <see cref="Pass"/>.</summary>
    /// <param name="startsWrite">False if the change may wait for the next write.</param>
    public void Hold(Offset first, Offset end, DeliveryHistory history, bool startsWrite)
    {
        Invariant.Holds(Start <= first && first < end);
        if (startsWrite) Version++;
        Set(new(first, end + -1, DeliveryState.Acquired, short.CreateSaturating(history.Deliveries), default, history.Cause));
    }

    /// <summary>Finishes the offsets that the levels have left behind, except those of <see cref="Hold"/>.</summary>
    /// <param name="heads">For each level, an offset before which all its messages are finished or held. The method changes it.</param>
    public void Pass(Span<Offset> heads)
    {
        for (var level = heads.Length - 2; level >= 0; level--) heads[level] = Offset.Min(heads[level], heads[level + 1]);
        var lower = Start;
        for (var level = 0; level < heads.Length; level++)
        {
            var from = Offset.Max(_passed[level], lower);
            PassLevel(level, from, heads[level]);
            lower = Offset.Max(from, heads[level]);
            _passed[level] = lower;
        }
    }

    /// <param name="history">The history of a message that is not finished.</param>
    public bool IsFinished(Offset offset, int level, out DeliveryHistory history)
    {
        history = default;
        if (offset < Start) return true;
        if (!_ranges.TryFind(offset, out var range)) return false;
        if (LevelOf(range) is { } lowest) return level >= lowest;
        history = new(range.Deliveries, range.Cause);
        return false;
    }

    /// <summary>Returns the first offset from the given one on that may have an unfinished message.</summary>
    public Offset NextUnfinished(Offset from) => from <= Start ? Start
        : _ranges.TryFind(from, out var range) && range.State is DeliveryState.Acknowledged ? range.Last + 1
        : from;

    /// <summary>Counts the offsets from <paramref name="first"/> to before <paramref name="end"/> that may have an unfinished
    /// message.</summary>
    public long CountUnfinished(Offset first, Offset end)
    {
        first = Offset.Max(first, Start);
        var count = Math.Max(end - first, 0);
        for (var next = first; next < end && _ranges.TryFindFrom(next, out var range); next = range.Last + 1)
        {
            if (range.State is DeliveryState.Acknowledged)
                count -= Math.Max(Offset.Min(range.Last + 1, end) - Offset.Max(range.First, first), 0);
        }

        return count;
    }

    public PositionDelta BeginWrite(TimeSpan now)
    {
        var delta = ImmutableArray.CreateBuilder<StoredRange>();
        if (_truncated is { } truncated) delta.Add(truncated);
        _omittedFrom = Offset.None;
        foreach (var (first, end) in _changed.BeginWrite(Start))
        {
            for (var next = first; next < end; next = delta[^1].Last + 1)
            {
                if (delta.Count == MaxDeltaRanges)
                {
                    _omittedFrom = next;
                    return new(Start, delta.ToImmutable());
                }

                delta.Add(RangeAt(next, end));
            }
        }

        return new(Start, delta.ToImmutable());
    }

    public void ConfirmWrite()
    {
        _truncated = null;
        if (IsWritePartial) _changed.ConfirmBefore(_omittedFrom);
        else _changed.ConfirmWrite();
    }

    /// <summary>Returns the lowest level that is finished in the range, or null if the range is about unfinished messages.</summary>
    private static int? LevelOf(in StoredRange range) =>
        range.State switch { DeliveryState.Acknowledged => 0, DeliveryState.Passed => range.Deliveries, _ => null };

    private static StoredRange Passed(Offset first, Offset end, int level) =>
        StoredRange.Of(first, end, level == 0 ? DeliveryState.Acknowledged : DeliveryState.Passed) with { Deliveries = (short)level };

    /// <summary>Follows the staircase. A range below its step is a message that was served out of order, so it does not lower the step. An
    /// untouched offset doesn't end the staircase, because a message that a scan has held leaves one within a step.</summary>
    private Offset[] FindSteps(int levels)
    {
        var ends = new Offset[levels];
        var step = 0;
        for (var next = Start; step < levels - 1 && _ranges.TryFindFrom(next, out var range); next = range.Last + 1)
        {
            if (LevelOf(range) is not { } level) continue;
            step = Math.Clamp(level, step, levels - 1);
            ends.AsSpan(step).Fill(range.Last + 1);
        }

        return ends;
    }

    /// <summary>A message is finished in a range of any level up to its own, so it takes the one that merges with its neighbors.</summary>
    private int LevelAround(Offset offset, int level)
    {
        if (offset == Start) return 0;
        if (_ranges.TryFind(offset + -1, out var before) && LevelOf(before) is { } left) level = Math.Min(level, left);
        if (_ranges.TryFind(offset + 1, out var after) && LevelOf(after) is { } right) level = Math.Min(level, right);
        while (level > 0 && Offset.Max(_passed[level - 1], _storedSteps[level - 1]) > offset) level--;
        return level;
    }

    private void PassLevel(int level, Offset from, Offset end)
    {
        while ((from = Offset.Max(from, Start)) < end)
        {
            var range = RangeAt(from, end);
            // A history that the lowest level passes belongs to a message that was purged or deleted.
            var changes = LevelOf(range) is { } lowest
                ? lowest > level
                : range.State is DeliveryState.Available && (level == 0 || range.IsUntouched());
            if (changes) Set(Passed(from, range.Last + 1, level));
            // Higher levels pass each new message of a lower one, which is not worth a write.
            if (changes && level == 0) Version++;
            from = range.Last + 1;
        }
    }

    /// <summary>Returns the offsets from <paramref name="first"/> on that have the same state, at most to before the end.</summary>
    private StoredRange RangeAt(Offset first, Offset end) =>
        !_ranges.TryFindFrom(first, out var range) ? StoredRange.Of(first, end, DeliveryState.Available)
        : range.First > first ? StoredRange.Of(first, Offset.Min(range.First, end), DeliveryState.Available)
        : range with { First = first, Last = Offset.Min(range.Last, end + -1) };

    private void Set(StoredRange range)
    {
        if (range.First == Start && range.State is DeliveryState.Acknowledged)
        {
            Start = range.Last + 1;
            AdvanceStart();
            return;
        }

        _ranges.Set(range);
        _changed.Add(range.First, range.Last + 1);
    }

    private void AdvanceStart()
    {
        if (_ranges.TryFind(Start, out var first) && first.State is DeliveryState.Acknowledged) Start = first.Last + 1;
        _ranges.RemoveBefore(Start);
    }
}
