namespace ActorBroker.Core.Configs;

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
