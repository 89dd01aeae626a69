using System.Diagnostics;
using System.Globalization;

namespace ActorBroker.Tests.Support;

/// <summary>A search for failing seeds that is limited by time instead of by a number of seeds.</summary>
internal sealed class TimedSearch(TimeSpan duration)
{
    private readonly Stopwatch _running = Stopwatch.StartNew();

    /// <summary>Returns consecutive seeds until the time is up.</summary>
    public IEnumerable<int> SeedsFrom(int first) =>
        Enumerable.Range(first, int.MaxValue - first).TakeWhile(_ => _running.Elapsed < duration);

    /// <summary>Returns the line that <c>.ci/steps.sh</c> copies to its summary.</summary>
    public string Summary(int count, string what) => string.Create(CultureInfo.InvariantCulture,
        $"Searched {count} {what} in {_running.Elapsed.TotalMinutes:F1} minutes, {count / _running.Elapsed.TotalMinutes:F1} per minute.");
}
