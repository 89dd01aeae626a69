using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Shares;

/// <summary>The states of a record in a share group, with Kafka's numbers.</summary>
internal enum DeliveryState : sbyte
{
    /// <summary>A member can acquire the record when its back-off has ended.</summary>
    Available = 0,

    /// <summary>A member holds the record until its lock ends.</summary>
    Acquired = 1,

    /// <summary>A member has accepted the record.</summary>
    Acknowledged = 2,

    /// <summary>The record waits to be written to the dead-letter topic (KIP-1191).</summary>
    Archiving = 3,

    /// <summary>The group never gets the record again.</summary>
    Archived = 4,
}

/// <summary>Why a record gets to the dead-letter topic.</summary>
internal enum DeadLetterCause : sbyte
{
    None = 0,
    Rejected = 1,
    DeliveryLimit = 2,

    /// <summary>The record's <see cref="TimeToLive"/> has ended.</summary>
    Expired = 3,
}

/// <summary>Consecutive records that wait for the dead-letter topic for the same cause.</summary>
/// <param name="Last">The last offset, inclusive.</param>
internal readonly record struct DeadLetterRange(Offset First, Offset Last, short Deliveries, DeadLetterCause Cause);

/// <summary>The stored state of a <see cref="SharePartition"/>.</summary>
/// <param name="Start">The offset before which all records are done.</param>
/// <param name="Ranges">The consecutive ranges from <paramref name="Start"/> on. All later records were never delivered.</param>
internal sealed record ShareState(Offset Start, ImmutableArray<StoredRange> Ranges)
{
    public bool Equals(ShareState? other) => other is not null && Start == other.Start && Ranges.SequenceEqual(other.Ranges);

    public override int GetHashCode() => HashCode.Combine(Start, Ranges.Length);

    /// <exception cref="WireException">The ranges are not consecutive.</exception>
    internal ShareState AfterRead(short _)
    {
        var next = Start;
        foreach (var range in Ranges.IsDefault ? throw new WireException("The ranges of a share partition are missing.") : Ranges)
        {
            if (range.First != next || range.Last < range.First)
                throw new WireException($"The ranges of a share partition have a gap at {next}.");
            next = range.Last + 1;
        }

        return this;
    }
}

/// <param name="Last">The last offset, inclusive.</param>
/// <param name="RetryAfter">The rest of the back-off when the state was stored. <see cref="StoredShare.At"/> subtracts the time since
/// then.</param>
internal readonly record struct StoredRange(
    Offset First, Offset Last, DeliveryState State, short Deliveries, [Codec(typeof(Milliseconds))] TimeSpan RetryAfter,
    DeadLetterCause Cause);

/// <summary>The configs of a share group that its partitions need.</summary>
/// <param name="LockDuration">The value of <c>share.record.lock.duration.ms</c>.</param>
/// <param name="MaxDeliveries">The value of <c>share.delivery.count.limit</c>.</param>
/// <param name="MaxLocks">The largest number of records in flight (<c>share.partition.max.record.locks</c>).</param>
/// <param name="Backoff">The wait after the first failed delivery (<c>share.retry.backoff.ms</c>), or zero for no waits.</param>
/// <param name="BackoffMultiplier">The factor by which each further wait grows (<c>share.retry.backoff.multiplier</c>).</param>
/// <param name="MaxBackoff">The value of <c>share.retry.backoff.max.ms</c>.</param>
/// <param name="HasDeadLetterTopic">True if discarded records are first written to a dead-letter topic.</param>
internal sealed record ShareSettings(
    TimeSpan LockDuration, int MaxDeliveries, int MaxLocks, TimeSpan Backoff, double BackoffMultiplier, TimeSpan MaxBackoff,
    bool HasDeadLetterTopic)
{
    /// <param name="deliveries">How often the record was delivered.</param>
    public TimeSpan BackoffAfter(int deliveries) => Backoff == TimeSpan.Zero ? TimeSpan.Zero
        : TimeSpan.FromMilliseconds(Math.Min(
            Backoff.TotalMilliseconds * Math.Pow(BackoffMultiplier, Math.Max(deliveries - 1, 0)), MaxBackoff.TotalMilliseconds));
}
