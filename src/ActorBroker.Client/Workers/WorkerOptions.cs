namespace ActorBroker.Client;

/// <summary>How the records of a topic are given to workers. Values must be positive.</summary>
public sealed record WorkerOptions : DeliveryOptions
{
    /// <summary>The maximum number of workers at a time. Further keys wait, and the longest idle workers stop to make room for
    /// them.</summary>
    public int MaxKeysAtOnce { get; init => field = Positive(value); } = 1_000;

    /// <summary>The number of times that workers may fail to process a record before it goes to the
    /// <see cref="DeadLetterTopic"/>.</summary>
    public int MaxAttempts { get; init => field = Positive(value); } = 5;

    /// <summary>The time between the first failure and the second attempt. It doubles with each further failure, up to
    /// <see cref="MaxBackoff"/>. Only the key of the record waits.</summary>
    public TimeSpan Backoff { get; init => field = Positive(value); } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxBackoff { get; init => field = Positive(value); } = TimeSpan.FromMinutes(5);

    /// <summary>The topic for records that failed, with the reason in their headers (see <see cref="DeadLetterHeaders"/>). With null, such
    /// a record is retried forever, and the later records of its key wait.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>A worker without records is stopped after this time.</summary>
    public TimeSpan IdleTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(1);

    /// <summary>The number of a partition's records that may wait in memory for their workers. At this limit, the partition is paused until
    /// half of them are finished.</summary>
    public int MaxWaitingRecords { get; init => field = Positive(value); } = 1_000;

    /// <summary>How far a partition may be read ahead of its first unconfirmed record, which is the committed offset. This many records may
    /// be processed again after a crash. At this limit, the partition is paused until that record is confirmed.</summary>
    public int MaxOffsetsAhead { get; init => field = Positive(value); } = 1_000_000;
}
