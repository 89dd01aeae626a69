namespace ActorBroker.Client;

/// <summary>How the records of a topic are given to workers. Values must be positive.</summary>
public sealed record WorkerOptions : DeliveryOptions
{
    /// <summary>The maximum number of workers at a time. Further keys wait, and the longest idle workers stop to make room for
    /// them.</summary>
    public int MaxKeysAtOnce { get; init => field = Positive(value); } = 1_000;

    /// <summary>A worker without records is stopped after this time.</summary>
    public TimeSpan IdleTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(1);

    /// <summary>The number of a partition's records that may wait in memory for their workers. At this limit, the partition is paused until
    /// half of them are finished.</summary>
    public int MaxWaitingRecords { get; init => field = Positive(value); } = 1_000;

    /// <summary>How far a partition may be read ahead of its first unconfirmed record, which is the committed offset. This many records may
    /// be processed again after a crash. At this limit, the partition is paused until that record is confirmed.</summary>
    public int MaxOffsetsAhead { get; init => field = Positive(value); } = 1_000_000;
}
