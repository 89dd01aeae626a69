using System.Diagnostics.Metrics;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Security;
using ActorBroker.Diagnostics;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Security.Quotas;

/// <summary>Gives a broker's <see cref="MemoryBudget"/> its log line and its metrics.</summary>
internal static class BrokerMemory
{
    /// <param name="availableBytes">The memory that the process may use.</param>
    public static MemoryBudget CreateBudget(BrokerSettings settings, long availableBytes, TimeProvider time, ILogger log)
    {
        var lines = Enum.GetValues<MemoryUse>().ToDictionary(use => use, _ => new RepeatedEvent(time));
        return MemoryBudget.Of(settings, availableBytes, (pool, user) =>
        {
            if (lines[pool.Use].Occurred(out var count))
                Log.MemoryLimitReached(log, PrintableText.Of(user), NameOf(pool), pool.UsedBytes, pool.MaxBytes, count);
        });
    }

    public static void AddMetrics(Meter meter, MemoryBudget budget)
    {
        meter.CreateObservableGauge(
            "actorbroker_memory_used_bytes", Each(pool => pool.UsedBytes), description: "Memory reserved from each pool, in bytes");
        meter.CreateObservableGauge(
            "actorbroker_memory_limit_bytes", Each(pool => pool.MaxBytes),
            description: "Size of each pool in the memory budget. A single user can use at most half");
        meter.CreateObservableCounter(
            "actorbroker_memory_limit_reached_total", Each(pool => pool.LimitsReached),
            description: "Number of times a client was delayed or rejected because its user's share of a pool was full");

        Func<IEnumerable<Measurement<long>>> Each(Func<MemoryPool, long> value) => () =>
            budget.Pools.Select(pool => new Measurement<long>(value(pool), new KeyValuePair<string, object?>("pool", NameOf(pool))));
    }

    private static string NameOf(MemoryPool pool) => pool.Use.ToString().ToLowerInvariant();
}
