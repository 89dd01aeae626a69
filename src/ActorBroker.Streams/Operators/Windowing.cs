namespace ActorBroker.Streams;

/// <summary>
/// Groups the records of each key by their event time. A window closes when event time has passed its end by the grace period, and records
/// that arrive later go to <see cref="Topology.LateTopic"/>. Times have millisecond precision.
/// </summary>
public static class Windowing
{
    /// <summary>A record changes this many hopping windows at most.</summary>
    private const int MaxOverlap = 1000;

    /// <summary>Fixed-size, contiguous, non-overlapping windows aligned to the Unix epoch.</summary>
    /// <param name="grace">How long a window accepts records after its end, in event time.</param>
    public static TimeWindowedStream<T> Tumbling<T>(this TopicStream<T> stream, TimeSpan size, TimeSpan grace) =>
        stream.Hopping(size, size, grace);

    /// <summary>Fixed-size, overlapping windows aligned to the Unix epoch.</summary>
    /// <param name="advance">The interval between window starts, from 1/1000 of the window size up to the full size.</param>
    /// <inheritdoc cref="Tumbling"/>
    public static TimeWindowedStream<T> Hopping<T>(this TopicStream<T> stream, TimeSpan size, TimeSpan advance, TimeSpan grace)
    {
        var sizeMs = Spans.Checked(size, minMs: 1).Ms();
        var advanceMs = Spans.Checked(advance, minMs: 1).Ms();
        return advanceMs <= sizeMs && sizeMs <= advanceMs * MaxOverlap
            ? new(stream, sizeMs, advanceMs, Spans.Checked(grace, minMs: 0).Ms())
            : throw new ArgumentOutOfRangeException(nameof(advance), advance,
                "The advance interval must be between 1/1000 of the window size and the full window size.");
    }

    /// <summary>Session windows, which group records separated by no more than an inactivity gap.</summary>
    /// <param name="grace">How long a session accepts records after its gap, in event time.</param>
    public static SessionStream<T> Sessions<T>(this TopicStream<T> stream, TimeSpan gap, TimeSpan grace) =>
        new(stream, Spans.Checked(gap, minMs: 1).Ms(), Spans.Checked(grace, minMs: 0).Ms());

    /// <inheritdoc cref="Tasks.Step.Operator"/>
    internal static string OperatorOf(bool counts, string windows, long graceMs, bool finalOnly) =>
        $"{(counts ? "count" : "aggregate")} in {windows}, grace {Spans.Text(graceMs)}{(finalOnly ? ", final results only" : "")}";
}

/// <summary>The aggregate of a key in a window.</summary>
/// <param name="Start">The start of the window (inclusive).</param>
/// <param name="End">The end of a tumbling or hopping window (exclusive), or the time of the last record in a session.</param>
public sealed record Windowed<T>(DateTimeOffset Start, DateTimeOffset End, T Value)
{
    internal static Windowed<T> Of(long startMs, long endMs, T value) =>
        new(DateTimeOffset.FromUnixTimeMilliseconds(startMs), DateTimeOffset.FromUnixTimeMilliseconds(endMs), value);
}
