using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>The states of a record for its consumer, with the numbers of Kafka's share groups.</summary>
internal enum DeliveryState : sbyte
{
    /// <summary>The record can be delivered when its back-off has ended.</summary>
    Available = 0,

    /// <summary>A member holds the record until its lock ends, or the record belongs to the current batch of a sink.</summary>
    Acquired = 1,

    /// <summary>The consumer has accepted the record.</summary>
    Acknowledged = 2,

    /// <summary>The record waits to be written to the dead-letter topic (KIP-1191).</summary>
    Archiving = 3,

    /// <summary>The record is never delivered again.</summary>
    Archived = 4,

    /// <summary>Only for queues: the messages whose priority level is at least <see cref="StoredRange.Deliveries"/> are finished.</summary>
    Passed = 100,
}

/// <summary>Why a record gets to the dead-letter topic.</summary>
internal enum DeadLetterCause : sbyte
{
    None = 0,
    Rejected = 1,
    DeliveryLimit = 2,

    /// <summary>The record's time to live has ended.</summary>
    Expired = 3,

    /// <summary>Only for queues: the queue has exceeded its length.</summary>
    MaxLength = 4,
}

/// <summary>Consecutive offsets with the same state.</summary>
/// <param name="Last">The last offset, inclusive.</param>
/// <param name="RetryAfter">The remaining back-off at the time when the range was written or read.</param>
internal readonly record struct StoredRange(
    Offset First, Offset Last, DeliveryState State, short Deliveries, [Codec(typeof(Milliseconds))] TimeSpan RetryAfter,
    DeadLetterCause Cause)
{
    /// <summary>Returns a range without deliveries or back-off.</summary>
    /// <param name="end">The offset after the range.</param>
    public static StoredRange Of(Offset first, Offset end, DeliveryState state) => new(first, end + -1, state, 0, default, default);

    /// <summary>True for offsets that were never delivered, which is the state of all offsets that a position does not mention.</summary>
    public bool IsUntouched() => this == Of(First, Last + 1, DeliveryState.Available);

    /// <summary>True if this range directly follows the other one, and has the same state.</summary>
    public bool Continues(in StoredRange previous) => previous.Last + 1 == First && HasStateOf(previous);

    public bool HasStateOf(in StoredRange other) => other with { First = First, Last = Last } == this;
}

/// <summary>The complete progress of one owner in one partition.</summary>
/// <param name="Start">All records before this offset are finished.</param>
/// <param name="Ranges">The consecutive ranges from <paramref name="Start"/> on. All later records were never delivered.</param>
internal sealed record PositionState(Offset Start, ImmutableArray<StoredRange> Ranges)
{
    public bool Equals(PositionState? other) => other is not null && Start == other.Start && Ranges.SequenceEqual(other.Ranges);

    public override int GetHashCode() => HashCode.Combine(Start, Ranges.Length);

    /// <exception cref="WireException">The ranges are not consecutive.</exception>
    internal PositionState AfterRead(short _)
    {
        var next = Start;
        foreach (var range in Ranges.IsDefault ? throw new WireException("The position has no offset ranges.") : Ranges)
        {
            if (range.First != next || range.Last < range.First) throw new WireException(
                $"The position's offset ranges have a gap at {next}.");
            next = range.Last + 1;
        }
        return this;
    }
}

/// <summary>A target of an owner that still needs records which the owner has finished for its other targets.</summary>
/// <param name="Next">The target has all its records before this offset.</param>
internal readonly record struct LaggingTarget(TopicId Id, Offset Next);

/// <summary>A change of a <see cref="PositionState"/>. It has absolute values, so applying it twice is harmless.</summary>
/// <param name="Start">The new start offset. If it moves back, the offsets that it uncovers were never delivered.</param>
/// <param name="Ranges">The new states of the offsets that have changed. All other offsets keep their states.</param>
/// <param name="Problem">Why the owner does not advance, or empty if it does.</param>
internal sealed record PositionDelta(Offset Start, ImmutableArray<StoredRange> Ranges, string Problem = "")
{
    /// <summary>All lagging targets, or null if there are none. This structure has no room for tagged
    /// fields, so its message and its record carry them.</summary>
    [NotSent] public LaggingTarget[]? Lagging { get; init; }

    /// <exception cref="WireException">A range is empty.</exception>
    internal PositionDelta AfterRead(short _) => Ranges.IsDefault || Ranges.Any(static range => range.Last < range.First)
        ? throw new WireException("A position update contains an invalid range.")
        : this;
}

/// <summary>A position together with the epochs that fence its writers.</summary>
/// <param name="Epoch">The state epoch, which grows when an administrator resets the position. A writer with an older epoch is
/// fenced.</param>
/// <param name="LeaderEpoch">The epoch of the last leader that has read the position, or none. Earlier leaders are fenced.</param>
[BrokerStructure]
internal sealed partial record StoredPosition(int Epoch, Epoch LeaderEpoch, PositionState State);

/// <summary>One write of a position's owner.</summary>
/// <param name="Epoch">The state epoch that the writer has read.</param>
/// <param name="Sequence">Grows with each write, also across writers, so that a delayed write can't undo a later one.</param>
[BrokerStructure]
internal sealed partial record PositionUpdate(int Epoch, Epoch LeaderEpoch, long Sequence, PositionDelta Delta);

/// <summary>What a position remembers of its last update or reset. Loading the position does not change it.</summary>
/// <param name="Sequence">The <see cref="PositionUpdate.Sequence"/>, or zero after a reset.</param>
/// <param name="LeaderEpoch">The epoch of the leader in whose log the position's offsets are valid, or none.</param>
/// <param name="Problem">Why the owner does not advance, or empty if it does.</param>
[BrokerStructure]
internal sealed partial record LastUpdate(long Sequence, Epoch LeaderEpoch, string Problem)
{
    public static readonly LastUpdate None = new(0, Epoch.None, "");

    /// <inheritdoc cref="PositionDelta.Lagging"/>
    [NotSent] public LaggingTarget[]? Lagging { get; init; }
}
