using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>What has happened to the deliveries of a queue since it started on this broker. Only the queue writes the numbers, and any
/// thread reads them.</summary>
internal sealed class DeliveryCounts
{
    /// <summary>The deliveries that sessions hold now.</summary>
    public long Unacknowledged { get; private set; }

    /// <summary>All deliveries, including redeliveries.</summary>
    public long Delivered { get; private set; }

    public long Acknowledged { get; private set; }

    public void AddDelivered()
    {
        Delivered++;
        Unacknowledged++;
    }

    public void AddSettled(Settlement settlement)
    {
        Unacknowledged--;
        if (settlement is Settlement.Accept) Acknowledged++;
        Invariant.Holds(Unacknowledged >= 0);
    }
}
