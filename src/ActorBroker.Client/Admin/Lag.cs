namespace ActorBroker.Client.Admin;

/// <summary>
/// How far a consumer is behind, in one partition or in several. Commands, metrics, the dashboard and alerts all use this type. Uncertain
/// values are represented as ranges, so an unknown lag is never reported as zero.
/// </summary>
/// <param name="AtLeast">The records that the consumer has certainly not finished. As in Kafka, this counts offsets, so it includes
/// transaction markers and deleted records.</param>
/// <param name="AtMost">The upper bound, or null if there is none, because a log end or a position could not be read.</param>
/// <param name="AtLeastSeconds">The age of the oldest record that the consumer has certainly not finished.</param>
/// <param name="IsAgeExact">False if an even older record may be waiting.</param>
internal readonly record struct Lag(long AtLeast, long? AtMost, double AtLeastSeconds, bool IsAgeExact)
{
    public static Lag None { get; } = new(0, 0, 0, IsAgeExact: true);

    public static Lag Unknown { get; } = new(0, null, 0, IsAgeExact: false);

    /// <summary>The exact lag in records, or null if only a range is known.</summary>
    public long? Records => AtLeast == AtMost ? AtLeast : null;

    /// <summary>The exact age of the oldest waiting record, or null if it is unknown.</summary>
    public double? Seconds => IsAgeExact ? AtLeastSeconds : null;

    /// <param name="seconds">The age of the oldest of these records, or null if it is unknown.</param>
    public static Lag Exactly(long records, double? seconds) =>
        records <= 0 ? None : new(records, records, seconds ?? 0, IsAgeExact: seconds is not null);

    /// <summary>The lag of a known position. A position after the log end, committed by hand or before an unclean election, has
    /// none.</summary>
    /// <inheritdoc cref="Exactly"/>
    public static Lag Behind(long position, long logEnd, double? seconds = null) => Exactly(logEnd - position, seconds);

    /// <summary>The lag in a partition without a committed offset. Only the consumer knows whether it starts at the oldest record or at the
    /// end.</summary>
    public static Lag Uncommitted(long logStart, long logEnd) =>
        logEnd <= logStart ? None : new(0, logEnd - logStart, 0, IsAgeExact: false);

    public static Lag Sum(IEnumerable<Lag> parts) => parts.Aggregate(None, (sum, part) => new(
        sum.AtLeast + part.AtLeast, sum.AtMost + part.AtMost, Math.Max(sum.AtLeastSeconds, part.AtLeastSeconds),
        sum.IsAgeExact && part.IsAgeExact));
}
