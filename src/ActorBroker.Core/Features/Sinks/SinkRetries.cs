namespace ActorBroker.Core.Sinks;

/// <summary>Why a target has not accepted a batch.</summary>
/// <param name="IsRefusal">True if the records are the cause, so that the same request would fail again.</param>
/// <param name="RetryAfter">The pause for which the target has asked.</param>
internal sealed record SinkFailure(string Problem, bool IsRefusal = false, TimeSpan RetryAfter = default)
{
    /// <summary>Interprets the status of an HTTP response. Codes such as 401 and 404 are no refusal, because a wrong token or path must not
    /// turn the whole topic into dead letters.</summary>
    /// <returns>Null if the server has accepted the batch.</returns>
    public static SinkFailure? OfStatus(string origin, int status, TimeSpan retryAfter) => status switch
    {
        >= 200 and < 300 => null,
        >= 300 and < 400 => new($"{origin} returned {status}, and sinks do not follow redirects"),
        _ => new($"{origin} returned {status}", IsRefusal: status is 400 or 413 or 422, retryAfter),
    };
}

/// <summary>Decides what a sink does after a failure. It halves a refused batch until it has found the record that is the cause.</summary>
internal sealed class SinkRetries(Sink sink)
{
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(250);
    public static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(30);

    /// <summary>A server can ask for a pause up to this length.</summary>
    public static readonly TimeSpan LongestRetryAfter = TimeSpan.FromMinutes(5);

    public enum Step
    {
        /// <summary>The sink waits for <see cref="Delay"/>, and repeats the batch.</summary>
        Retry,

        /// <summary>The sink makes a new batch with at most <see cref="MaxRecords"/>.</summary>
        Halve,

        /// <summary>The sink writes the only record of the batch to the dead-letter topic.</summary>
        DeadLetter,
    }

    /// <summary>The limit for the next batch. It is between 1 and the limit of the sink.</summary>
    public int MaxRecords { get; private set; } = sink.BatchRecords;

    /// <summary>The failures since the sink has last advanced, without the refusals of several records.</summary>
    public int Failures { get; private set; }

    /// <summary>Returns the next step after a target has not accepted a batch with this many records.</summary>
    public Step After(SinkFailure failure, int records)
    {
        var isRefused = failure.IsRefusal || (sink.MaxAttempts > 0 && Failures + 1 >= sink.MaxAttempts);
        if (!isRefused) return Step.Retry;
        if (records == 1) return sink.DeadLetterTopic is null ? Step.Retry : Step.DeadLetter;
        MaxRecords = records / 2;
        return Step.Halve;
    }

    /// <summary>Counts a failure, and returns the pause before the next attempt.</summary>
    public TimeSpan Delay(TimeSpan retryAfter = default)
    {
        var backOff = Math.Min(FirstDelay.Ticks << Math.Min(Failures++, 16), LongestDelay.Ticks);
        return TimeSpan.FromTicks(Math.Clamp(retryAfter.Ticks, backOff, LongestRetryAfter.Ticks));
    }

    /// <param name="isAccepted">False if the record became a dead letter. The limit then stays low, because more bad records may
    /// follow.</param>
    public void Advanced(bool isAccepted)
    {
        Failures = 0;
        if (isAccepted) MaxRecords = Math.Min(2 * MaxRecords, sink.BatchRecords);
    }
}
