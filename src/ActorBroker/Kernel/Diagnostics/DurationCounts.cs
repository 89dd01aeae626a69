using System.Diagnostics.Metrics;
using System.Globalization;

namespace ActorBroker.Diagnostics;

/// <summary>Counts durations by their length. Thread-safe, without locks or allocations.</summary>
internal sealed class DurationCounts
{
    private static readonly TimeSpan[] Bounds =
        [.. new[] { 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000 }.Select(TimeSpan.FromMilliseconds)];

    /// <summary>The labels of all buckets. The last bucket has no bound.</summary>
    private static readonly KeyValuePair<string, object?>[] Labels =
        [.. Bounds.Select(bound => bound.TotalSeconds.ToString(CultureInfo.InvariantCulture)).Append("+Inf")
            .Select(le => KeyValuePair.Create("le", (object?)le))];

    private readonly long[] _counts = new long[Bounds.Length + 1];
    private long _ticks;

    public long Count => _counts.Sum();

    public void Add(TimeSpan took)
    {
        var i = 0;
        while (i < Bounds.Length && took > Bounds[i]) i++;
        Interlocked.Increment(ref _counts[i]);
        Interlocked.Add(ref _ticks, took.Ticks);
    }

    /// <summary>Adds the instruments <c>NAME_bucket</c>, for Prometheus' <c>histogram_quantile</c>, and <c>NAME_sum</c>.</summary>
    /// <param name="what">Names what was timed, in the plural.</param>
    /// <param name="all">The durations, each with a label.</param>
    public static void AddTo(
        Meter meter, string name, string what, Func<IEnumerable<(KeyValuePair<string, object?> Label, DurationCounts Durations)>> all)
    {
        meter.CreateObservableCounter(
            name + "_bucket",
            () => all().SelectMany(
                each => each.Durations.Buckets(), (each, bucket) => new Measurement<long>(bucket.Count, each.Label, bucket.Label)),
            description: $"{what} by duration in seconds (histogram buckets for histogram_quantile)");
        meter.CreateObservableCounter(
            name + "_sum",
            () => all().Select(
                each => new Measurement<double>(TimeSpan.FromTicks(Volatile.Read(ref each.Durations._ticks)).TotalSeconds, each.Label)),
            description: $"Total duration of {what.ToLowerInvariant()}, in seconds");
    }

    /// <summary>Returns for each bound how many durations were at most that long.</summary>
    private IEnumerable<(KeyValuePair<string, object?> Label, long Count)> Buckets()
    {
        var count = 0L;
        for (var i = 0; i < _counts.Length; i++) yield return (Labels[i], count += Volatile.Read(ref _counts[i]));
    }
}
