using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web.Metrics;

/// <summary>Counts and logs why metrics lack values. This class is thread-safe.</summary>
/// <param name="stopped">The token that says that the broker stops. Later failures are not counted.</param>
internal sealed class ScrapeErrors(TimeProvider time, ILogger log, CancellationToken stopped)
{
    /// <summary>A broker that has stopped causes an error with each scrape.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(10);

    private readonly RepeatedEvent _event = new(time, LogInterval);
    private long _count;

    public long Count => Volatile.Read(ref _count);

    public void Add(string reason)
    {
        if (stopped.IsCancellationRequested) return;
        Interlocked.Increment(ref _count);
        if (_event.Occurred(out var count)) Log.MetricsLackValues(log, reason, count);
    }
}
