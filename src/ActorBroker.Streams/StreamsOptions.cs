using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Options for one instance of a <see cref="Topology"/>. Connections and groups use the client's settings.</summary>
/// <param name="StateDirectory">The directory for local state stores, like Kafka's <c>state.dir</c>. If it is lost, the instance restores
/// all state from the changelog topics.</param>
public sealed record StreamsOptions(string StateDirectory)
{
    /// <summary>The minimum interval between commits, and therefore the approximate latency of results. The default is 100 ms.</summary>
    public TimeSpan CommitInterval { get; init => field = Spans.Checked(value, minMs: 1); } = TimeSpan.FromMilliseconds(100);

    /// <summary>The size of each step's cache of recently used keys. The default is 32 MiB.</summary>
    public long CacheBytes
    {
        get;
        init => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), "The cache size must be positive.");
    } = 32 << 20;

    /// <summary>
    /// After a repartition, event time waits for the slowest source partition, unless that partition has sent nothing for this long. The
    /// default is one minute, which gives the group time to replace a crashed instance.
    /// </summary>
    public TimeSpan IdleTimeout { get; init => field = Spans.Checked(value, minMs: 1); } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Whether event time follows the clock when a partition has received no records for <see cref="IdleTimeout"/>. If true, windows close
    /// and timers fire without further records, but records delayed by an outage are treated as late. The default is false.
    /// </summary>
    public bool AdvancesWhenIdle { get; init; }

    /// <summary>How far a record's event time can be ahead of the clock before the record fails. The default is 30 minutes.</summary>
    public TimeSpan MaxTimestampAhead { get; init => field = Spans.Checked(value, minMs: 0); } = TimeSpan.FromMinutes(30);

    /// <summary>
    /// What happens to a record that can't be deserialized or processed, and to a timer whose handler throws. While a record is being
    /// retried, its partition is blocked. The default is <see cref="FailurePolicy.Retry"/>.
    /// </summary>
    public FailurePolicy FailurePolicy { get; init => field = value ?? throw new ArgumentNullException(nameof(value)); } =
        FailurePolicy.Retry;

    /// <summary>Whether the instance stops when records that a step needs are gone, because retention or compaction has removed them, or
    /// their topic was deleted. If false, the step logs a warning and continues with the remaining records. The default is true.</summary>
    public bool FailOnDataLoss { get; init; } = true;

    /// <summary>How long a query waits for the owner of its key. The default is 30 seconds.</summary>
    public TimeSpan QueryTimeout { get; init => field = Spans.Checked(value, minMs: 1); } = TimeSpan.FromSeconds(30);

    /// <summary>The clock that limits event time and measures <see cref="IdleTimeout"/>, such as that of a <c>TestBroker</c>.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>
    /// How often consumed records are purged from repartition topics, like Kafka's <c>repartition.purge.interval.ms</c>. The default is 30
    /// seconds.
    /// </summary>
    public TimeSpan PurgeInterval { get; init => field = Spans.Checked(value, minMs: 1); } = TimeSpan.FromSeconds(30);
}

/// <summary>Checks lengths of time, so that no sum of them and a timestamp can overflow.</summary>
internal static class Spans
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(36_500);

    /// <exception cref="ArgumentOutOfRangeException">The time is too short, or longer than a century.</exception>
    public static TimeSpan Checked(
        TimeSpan span, long minMs, [System.Runtime.CompilerServices.CallerArgumentExpression(nameof(span))] string? name = null) =>
        span.Ticks >= minMs * TimeSpan.TicksPerMillisecond && span <= Longest
            ? span
            : throw new ArgumentOutOfRangeException(name, span, $"The duration must be between {minMs} ms and 100 years.");

    /// <summary>Formats whole milliseconds in the largest unit that divides them, such as <c>90s</c>. The result is stored.</summary>
    public static string Text(long ms) => ms switch
    {
        _ when ms == 0 || ms % 1000 != 0 => $"{ms}ms",
        _ when ms % 60_000 != 0 => $"{ms / 1000}s",
        _ when ms % 3_600_000 != 0 => $"{ms / 60_000}m",
        _ => $"{ms / 3_600_000}h",
    };

    public static long Ms(this TimeSpan span) => span.Ticks / TimeSpan.TicksPerMillisecond;
}
