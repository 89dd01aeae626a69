namespace ActorBroker.Core.Shares;

/// <summary>Counts the records of one response to a member, over all its partitions. If one record crashes a member, the delivery of all
/// records of that response fails. So responses shrink with each failed delivery, and a record's last delivery has no other record (as in
/// KAFKA-17541). This class is not thread-safe.</summary>
/// <param name="limit">The largest number of records that the member accepts.</param>
internal sealed class DeliverySize(long limit = long.MaxValue)
{
    /// <summary>The second-last delivery has at most this many records, and each earlier delivery this many times more.</summary>
    private const int Factor = 4;

    private long _limit = limit;

    public long Count { get; private set; }

    public bool IsFull => Count >= _limit;

    /// <summary>Adds as many records as the response has room for.</summary>
    /// <param name="deliveries">How often these records were delivered before. It is below <paramref name="maxDeliveries"/>.</param>
    /// <returns>The number of records that were added.</returns>
    internal long Add(long records, int deliveries, int maxDeliveries)
    {
        var later = maxDeliveries - deliveries - 1;
        // One failure is usually the member's own, for example a restart, so the second delivery is only small if it is the last.
        var isSuspect = deliveries > 1 || (deliveries == 1 && later == 0);
        var allowed = isSuspect ? Math.Min(_limit, (long)Math.Pow(Factor, Math.Min(later, 16))) : _limit;
        var added = Math.Clamp(allowed - Count, 0, records);
        if (added > 0)
        {
            _limit = allowed;
            Count = Count + added;
        }

        return added;
    }
}
