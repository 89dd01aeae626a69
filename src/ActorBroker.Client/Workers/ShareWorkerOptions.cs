namespace ActorBroker.Client;

/// <summary>Options for dispatching a share group's records to workers.</summary>
public sealed record ShareWorkerOptions : DeliveryOptions
{
    /// <summary>The number of workers in this application instance. Each processes one record at a time.</summary>
    public int Workers { get; init => field = Positive(value); } = 16;

    /// <summary>
    /// The maximum number of records that are acquired in advance. The member prefetches as many records as the workers have confirmed in
    /// the last 100 ms, so slow workers don't withhold records from other instances. If 0, a record is acquired only for an idle worker.
    /// </summary>
    public int MaxPrefetch
    {
        get;
        init => field = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(MaxPrefetch), value,
            "The value must not be negative.");
    } = 500;

    /// <summary>
    /// The number of failed records that may wait for their next attempt without occupying a worker. The member keeps their locks, so other
    /// members don't receive them. Each additional failed record leaves one worker idle.
    /// </summary>
    public int MaxWaitingRecords { get; init => field = Positive(value); } = 100;
}
