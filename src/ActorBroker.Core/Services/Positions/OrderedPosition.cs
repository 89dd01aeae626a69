using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>The progress of an owner that finishes its records in order: an exchange or a sink.</summary>
internal sealed class OrderedPosition : IPositionSource
{
    /// <summary>The problem is stored with every write, so it must stay short.</summary>
    private const int MaxProblemLength = 400;

    private static readonly Offset Last = new(long.MaxValue);

    /// <param name="stored">The position as it was loaded.</param>
    public OrderedPosition(LoadedPosition stored)
    {
        Offset = stored.State.Start;
        BatchEnd = stored.State.Ranges is [{ State: DeliveryState.Acquired } batch] ? batch.Last + 1 : Offset.None;
        Problem = stored.Problem;
        if (Offset > stored.ValidEnd || BatchEnd > stored.ValidEnd) MoveTo(Offset.Min(Offset, stored.ValidEnd));
    }

    /// <summary>All records before this offset are finished.</summary>
    public Offset Offset { get; private set; }

    /// <summary>The offset after the batch that the owner has begun, or none. Every retry of the batch ends there too.</summary>
    public Offset BatchEnd { get; private set; }

    /// <inheritdoc cref="PositionDelta.Problem"/>
    public string Problem { get; private set; }

    public long Version { get; private set; }

    /// <summary>Moves the position, and ends the batch.</summary>
    public void MoveTo(Offset offset)
    {
        if (offset == Offset && BatchEnd.IsNone) return;
        Offset = offset;
        BatchEnd = Offset.None;
        Version++;
    }

    public void BeginBatch(Offset end)
    {
        Invariant.Holds(end > Offset);
        BatchEnd = end;
        Version++;
    }

    /// <param name="problem">Why the owner does not advance, or empty if it does.</param>
    public void Report(string problem)
    {
        problem = problem[..Math.Min(problem.Length, MaxProblemLength)];
        if (problem == Problem) return;
        Problem = problem;
        Version++;
    }

    /// <summary>The state is tiny, so each delta replaces all of it.</summary>
    public PositionDelta BeginWrite(TimeSpan now) => new(
        Offset,
        BatchEnd.IsNone
            ? [StoredRange.Of(Offset, Last, DeliveryState.Available)]
            : [StoredRange.Of(Offset, BatchEnd, DeliveryState.Acquired), StoredRange.Of(BatchEnd, Last, DeliveryState.Available)],
        Problem);

    public void ConfirmWrite()
    {
        // No delta depends on an earlier one.
    }
}
