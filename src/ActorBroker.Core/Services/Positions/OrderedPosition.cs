using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>The progress of an owner that finishes its records in order: an exchange or a sink.</summary>
/// <remarks>The stored position starts at the most lagging target, so that <c>retention.consumed</c> keeps its records. The offsets from
/// there to <see cref="Offset"/> are stored as acknowledged.</remarks>
internal sealed class OrderedPosition : IPositionSource
{
    /// <summary>The problem is stored with every write, so it must stay short.</summary>
    private const int MaxProblemLength = 400;

    private static readonly Offset Last = new(long.MaxValue);

    /// <param name="stored">The position as it was loaded.</param>
    public OrderedPosition(LoadedPosition stored)
    {
        Offset = stored.State.Ranges is [{ State: DeliveryState.Acknowledged } finished, ..] ? finished.Last + 1 : stored.State.Start;
        Lagging = stored.Lagging ?? [];
        BatchEnd = stored.State.Ranges is [{ State: DeliveryState.Acquired } batch] ? batch.Last + 1 : Offset.None;
        Problem = stored.Problem;
        if (Offset > stored.ValidEnd || BatchEnd > stored.ValidEnd) MoveTo(Offset.Min(Offset, stored.ValidEnd));
    }

    /// <summary>All records before this offset are finished, except for the <see cref="Lagging"/> targets.</summary>
    public Offset Offset { get; private set; }

    public LaggingTarget[] Lagging { get; private set; }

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

    public void SetLagging(LaggingTarget[] targets)
    {
        Lagging = targets;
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

    /// <summary>The state is small, so each delta replaces all of it.</summary>
    public PositionDelta BeginWrite(TimeSpan now)
    {
        var start = Offset;
        foreach (var target in Lagging) start = Offset.Min(start, target.Next);
        var ranges = ImmutableArray.CreateBuilder<StoredRange>();
        if (start < Offset) ranges.Add(StoredRange.Of(start, Offset, DeliveryState.Acknowledged));
        if (!BatchEnd.IsNone) ranges.Add(StoredRange.Of(Offset, BatchEnd, DeliveryState.Acquired));
        ranges.Add(StoredRange.Of(BatchEnd.IsNone ? Offset : BatchEnd, Last, DeliveryState.Available));
        return new(start, ranges.ToImmutable(), Problem) { Lagging = Lagging.Length > 0 ? Lagging : null };
    }

    public void ConfirmWrite()
    {
        // No delta depends on an earlier one.
    }
}
