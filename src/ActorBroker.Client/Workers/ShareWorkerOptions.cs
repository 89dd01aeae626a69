namespace ActorBroker.Client;

/// <summary>How the records of a share group are given to workers. The configs of the group decide how often a record is tried, and where
/// it goes then.</summary>
public sealed record ShareWorkerOptions : DeliveryOptions
{
    /// <summary>The number of workers in this program. Each has one record at a time.</summary>
    public int Workers { get; init => field = Positive(value); } = 16;

    /// <summary>The maximum number of records that are acquired in advance. The member prefetches as many records as the workers have
    /// confirmed in the last 100 ms, so slow workers keep no records from other programs. With 0, a record is acquired only for an idle
    /// worker.</summary>
    public int MaxPrefetch
    {
        get;
        init => field = value >= 0 ? value : throw new ArgumentOutOfRangeException(nameof(MaxPrefetch), value, "It must not be negative.");
    } = 500;

    /// <summary>The time after a failure until the record is released and a new worker starts, so that a short outage of a service does not
    /// use up the attempts of all records. The group's <c>share.retry.backoff.ms</c> adds a wait that occupies no worker.</summary>
    public TimeSpan Backoff { get; init => field = Positive(value); } = TimeSpan.FromSeconds(1);
}

/// <summary>The answer of a share group's worker for a record that no attempt can process. The record goes to the group's dead-letter topic
/// at once, if there is one. In a consumer group this answer is a failed attempt.</summary>
public sealed class Rejected
{
    private Rejected()
    {
    }

    public static Rejected Instance { get; } = new();
}
