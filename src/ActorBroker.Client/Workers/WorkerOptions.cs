namespace ActorBroker.Client;

/// <summary>Options for dispatching a topic's records to workers. Values must be positive.</summary>
public sealed record WorkerOptions : DeliveryOptions
{
    /// <summary>
    /// The maximum number of concurrent workers. Additional keys wait while the longest-idle workers are stopped to make room.
    /// </summary>
    public int MaxKeysAtOnce { get; init => field = Positive(value); } = 1_000;

    /// <summary>How long a worker can be idle before it is stopped.</summary>
    public TimeSpan IdleTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The maximum number of records per partition buffered for workers. At this limit, the partition is paused until half of them have
    /// been processed.
    /// </summary>
    public int MaxWaitingRecords { get; init => field = Positive(value); } = 1_000;

    /// <summary>How far a partition may be read ahead of its first unconfirmed record, which is the committed offset. This many records may
    /// be processed again after a crash. At this limit, the partition is paused until that record is confirmed.</summary>
    public int MaxOffsetsAhead { get; init => field = Positive(value); } = 1_000_000;
}
