namespace ActorBroker.Amqp.Connections;

/// <summary>The deadlines of a connection. All times are since one fixed start.</summary>
/// <param name="loginLimit">The time for the whole handshake.</param>
/// <param name="stallLimit">The time for one write.</param>
internal sealed class Liveness(TimeSpan start, TimeSpan loginLimit, TimeSpan stallLimit)
{
    /// <summary>A connection that ends waits this long until its messages are stored, and then this long for its client.</summary>
    public static readonly TimeSpan FinishLimit = TimeSpan.FromSeconds(60), CloseLimit = TimeSpan.FromSeconds(2);

    /// <summary>Shorter pauses are normal flow control. Some clients fail their publishes while they are blocked.</summary>
    private static readonly TimeSpan BlockedAfter = TimeSpan.FromSeconds(1);

    /// <summary>A connection with incomplete messages waits this long for more memory, because the wait may be a deadlock.</summary>
    private static readonly TimeSpan StarvedAfter = TimeSpan.FromSeconds(10);

    /// <summary>The default of <c>connections.max.idle.ms</c>, which limits a Kafka request in the same way.</summary>
    public static readonly TimeSpan MessageLimit = TimeSpan.FromMinutes(10);

    /// <summary>The last time at which the client did not owe the rest of a message, and its completed messages at that time.</summary>
    private (TimeSpan At, long Completed) _progress = (start, 0);

    public TimeSpan StartedAt { get; } = start;

    /// <summary>True while a receive is pending. Only then does the client's silence count.</summary>
    public bool IsReading { get; private set; }

    public bool IsWriting { get; private set; }

    private TimeSpan ReadChangedAt { get; set; } = start;

    private TimeSpan WriteChangedAt { get; set; } = start;

    public void Reads(bool isReading, TimeSpan now)
    {
        IsReading = isReading;
        ReadChangedAt = now;
    }

    public void Writes(bool isWriting, TimeSpan now)
    {
        IsWriting = isWriting;
        WriteChangedAt = now;
    }

    public bool IsBlocked(TimeSpan now) => !IsReading && now - ReadChangedAt >= BlockedAfter;

    public bool IsStarved(TimeSpan now) => !IsReading && now - ReadChangedAt >= StarvedAfter;

    /// <summary>Must be called regularly. Time in which the broker does not read is not the client's fault.</summary>
    /// <returns>True if the client has held memory for an incomplete message too long, even if it still sends bytes.</returns>
    public bool IsMessageOverdue(bool holdsIncomplete, long completed, TimeSpan now)
    {
        if (!holdsIncomplete || completed != _progress.Completed || IsBlocked(now)) _progress = (now, completed);
        return now - _progress.At > MessageLimit;
    }

    public bool NeedsHeartbeat(TimeSpan heartbeat, TimeSpan now) =>
        heartbeat > TimeSpan.Zero && !IsWriting && now - WriteChangedAt >= heartbeat * 0.4;

    /// <summary>Returns why the client counts as gone, or null.</summary>
    public string? Problem(Phase phase, TimeSpan heartbeat, TimeSpan now)
    {
        if (phase < Phase.Running && now - StartedAt > loginLimit) return $"authentication timed out after {loginLimit.TotalSeconds:0.#} s";
        if (IsWriting && now - WriteChangedAt > stallLimit) return $"the client has not read any data for {stallLimit.TotalSeconds:0.#} s";
        return heartbeat > TimeSpan.Zero && IsReading && now - ReadChangedAt > 2.5 * heartbeat
            ? $"missed heartbeats from client, timeout: {heartbeat.TotalSeconds}s"
            : null;
    }
}
