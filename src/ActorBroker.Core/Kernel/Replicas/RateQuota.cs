namespace ActorBroker.Core.Replicas;

/// <summary>A limit on a rate, such as the bytes per second of all throttled replicas of a broker in one direction (KIP-73), of compaction,
/// or of a client. Bytes are counted after they were sent or received, so one response may exceed the quota; the next one then waits
/// longer.</summary>
/// <remarks>All callers pass the same clock. The quota is thread-safe without a lock, because its whole state is one number: the time at
/// which the counted bytes fit the rate. In any time t, at most rate * (t + burst) bytes pass, plus one response of each concurrent
/// caller.</remarks>
internal sealed class RateQuota
{
    public const long Unlimited = long.MaxValue;

    /// <summary>The longest time without traffic that later traffic may use.</summary>
    public TimeSpan Burst { get; init; } = TimeSpan.FromSeconds(1);

    private long _rate = Unlimited;
    private long _freeAt = long.MinValue / 2;

    /// <summary>The rate. A new rate discards what was counted.</summary>
    public long PerSecond
    {
        get => Volatile.Read(ref _rate);
        set
        {
            if (Interlocked.Exchange(ref _rate, value) != value) Volatile.Write(ref _freeAt, long.MinValue / 2);
        }
    }

    /// <summary>Returns how long throttled traffic must wait now.</summary>
    public TimeSpan WaitAt(TimeSpan now) => PerSecond switch
    {
        Unlimited => TimeSpan.Zero,
        0 => TimeSpan.MaxValue,
        _ => TimeSpan.FromTicks(Math.Max(0, Volatile.Read(ref _freeAt) - now.Ticks)),
    };

    /// <summary>True if no earlier traffic counts any more, so a new quota would be the same.</summary>
    public bool IsUnusedAt(TimeSpan now) => Volatile.Read(ref _freeAt) <= now.Ticks - Burst.Ticks;

    public void Count(long amount, TimeSpan now)
    {
        var rate = PerSecond;
        if (rate is Unlimited or 0 || amount == 0) return;
        var cost = (long)Math.Min((double)amount / rate * TimeSpan.TicksPerSecond, TimeSpan.TicksPerDay);
        while (true)
        {
            var before = Volatile.Read(ref _freeAt);
            if (Interlocked.CompareExchange(ref _freeAt, Math.Max(before, now.Ticks - Burst.Ticks) + cost, before) == before) return;
        }
    }
}
