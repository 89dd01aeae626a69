using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>An owner's progress in memory, from which a <see cref="PositionWriter"/> takes the changes to store.</summary>
internal interface IPositionSource
{
    /// <summary>Grows with each change that must be stored. It is zero for the state that was loaded.</summary>
    long Version { get; }

    /// <summary>Returns all changes that the store has not confirmed, including those of earlier calls.</summary>
    PositionDelta BeginWrite(TimeSpan now);

    /// <summary>True if the changes were too many for one delta, so that the last <see cref="BeginWrite"/> has omitted some.</summary>
    bool IsWritePartial => false;

    /// <summary>The store has the changes of the last <see cref="BeginWrite"/>.</summary>
    void ConfirmWrite();
}

/// <summary>Tracks which offsets the next delta of an <see cref="IPositionSource"/> must describe.</summary>
/// <remarks>An offset stays in every delta until one is confirmed, because a write without a response may or may not be stored.</remarks>
internal sealed class ChangedOffsets
{
    /// <summary>The offsets that have changed since the last <see cref="BeginWrite"/>.</summary>
    private readonly OffsetSet _unsent = new();

    /// <summary>The offsets of all writes since the last <see cref="ConfirmWrite"/>.</summary>
    private readonly OffsetSet _unconfirmed = new();

    public void Add(Offset first, Offset end) => _unsent.Add(first, end);

    /// <param name="start">The position's start offset, which covers all earlier changes.</param>
    public ReadOnlySpan<OffsetSet.Interval> BeginWrite(Offset start)
    {
        foreach (var (first, end) in _unsent.From(start)) _unconfirmed.Add(first, end);
        _unsent.Clear();
        _unconfirmed.RemoveBefore(start);
        return _unconfirmed.Intervals;
    }

    public void ConfirmWrite() => _unconfirmed.Clear();

    /// <summary>Confirms a write that had only the offsets before the given one.</summary>
    public void ConfirmBefore(Offset end) => _unconfirmed.RemoveBefore(end);
}
