namespace ActorBroker.Client;

/// <summary>How the records of a topic are given to workers. Values must be positive.</summary>
public sealed record WorkerOptions : DeliveryOptions
{
    /// <summary>The number of workers at a time. Further keys wait for their turn. The workers that have been idle longest make room for
    /// them.</summary>
    public int MaxKeysAtOnce { get; init => field = Positive(value); } = 1_000;

    /// <summary>The number of times that workers may fail to process a record before it goes to the
    /// <see cref="DeadLetterTopic"/>.</summary>
    public int MaxAttempts { get; init => field = Positive(value); } = 5;

    /// <summary>The time between the first failure and the second attempt. It doubles with each further failure, up to
    /// <see cref="MaxBackoff"/>. Only the key of the record waits.</summary>
    public TimeSpan Backoff { get; init => field = Positive(value); } = TimeSpan.FromSeconds(1);

    public TimeSpan MaxBackoff { get; init => field = Positive(value); } = TimeSpan.FromMinutes(5);

    /// <summary>Gets the records that failed, with the reason in their headers, see <see cref="DeadLetterHeaders"/>. Null: such a record is
    /// tried for ever, and the later records of its key wait.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>A worker without records is stopped after this time.</summary>
    public TimeSpan IdleTimeout { get; init => field = Positive(value); } = TimeSpan.FromMinutes(1);

    /// <summary>The number of records of one partition that wait in memory for their workers. While there are more, the partition is
    /// paused.</summary>
    public int MaxWaitingRecords { get; init => field = Positive(value); } = 1_000;

    /// <summary>How far the offsets of a partition may be ahead of its first unconfirmed record, which is the committed one: so many
    /// records can be processed again after a crash. Then the partition is paused until that record is confirmed.</summary>
    public int MaxOffsetsAhead { get; init => field = Positive(value); } = 1_000_000;
}
