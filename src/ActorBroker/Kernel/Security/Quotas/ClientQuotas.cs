using System.Collections.Concurrent;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Quotas;
using ActorBroker.Core.Replicas;
using ActorBroker.Metadata;
using ActorBroker.Threads;

namespace ActorBroker.Security.Quotas;

/// <summary>The quotas that this broker enforces. Clients with the same quota share it. Thread-safe.</summary>
internal sealed class ClientQuotas(MetadataCache metadata, TimeProvider time)
{
    /// <summary>A client may catch up on unused rate for this long, as with Kafka's ten windows of a second.</summary>
    internal static readonly TimeSpan Burst = TimeSpan.FromSeconds(10);

    /// <summary>Above this number, quotas without a current effect are removed, because a new quota would be the same.</summary>
    private const int MaxIdle = 10_000;

    private readonly ConcurrentDictionary<(string Key, QuotaEntity Sharing), RateQuota> _quotas = new();

    public MetadataImage Image => metadata.Current;

    public TimeSpan Now => time.MonotonicNow();

    /// <param name="unit">The number of counted units in one unit of the config.</param>
    public RateQuota? Find(string key, string user, string clientId, double unit = 1) =>
        Of(key, QuotaConfigs.Find(Image, key, user, clientId), unit);

    /// <summary>Counts a new connection.</summary>
    /// <returns>The limit if the address has opened more connections per second, otherwise null.</returns>
    public int? ExceededConnectionRate(string ip)
    {
        if (Of(QuotaConfigs.Connection, QuotaConfigs.Find(Image, ip), unit: 1) is not { } quota) return null;
        if (quota.WaitAt(Now) > TimeSpan.Zero) return (int)quota.PerSecond;
        quota.Count(1, Now);
        return null;
    }

    private RateQuota? Of(string key, (double Rate, QuotaEntity Sharing)? found, double unit)
    {
        if (found is not var (rate, sharing)) return null;
        if (_quotas.Count > MaxIdle)
            foreach (var each in _quotas)
                if (each.Value.IsUnusedAt(Now)) _quotas.TryRemove(each);
        var quota = _quotas.GetOrAdd((key, sharing), static _ => new RateQuota { Burst = Burst });
        quota.PerSecond = (long)Math.Clamp(rate * unit, 1, long.MaxValue);
        return quota;
    }
}
