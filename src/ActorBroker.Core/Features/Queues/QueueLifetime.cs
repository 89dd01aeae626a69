using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Queues;

/// <summary>Decides when a queue without consumers deletes itself. Times are those of a clock that never jumps.</summary>
internal sealed class QueueLifetime(QueueSettings settings)
{
    /// <summary>A consumer whose session has broken gets this long to return. It may first have to notice the silence.</summary>
    public static readonly TimeSpan Grace = QueueSessions.HeartbeatInterval * (QueueSessions.MaxSilence + 5);

    private const long LongestMs = 100L * 365 * 24 * 3600 * 1000;

    private TimeSpan _usedAt;
    private TimeSpan _keptUntil;
    private bool _hadConsumer;

    /// <summary>When the queue ends if it gets no consumer, or null if it stays.</summary>
    public TimeSpan? EndsAt => settings.AutoDelete && _hadConsumer ? _keptUntil
        : settings.ExpiresMs < 0 ? null
        : _usedAt + TimeSpan.FromMilliseconds(Math.Min(settings.ExpiresMs, LongestMs)) is var end && end > _keptUntil ? end : _keptUntil;

    /// <summary>A new expiry counts from now, so that a policy does not delete a queue at once.</summary>
    public void Configure(QueueSettings changed, TimeSpan now)
    {
        if (changed.ExpiresMs != settings.ExpiresMs) Used(now);
        settings = changed;
    }

    public void Used(TimeSpan now) => _usedAt = now;

    public void ConsumerLeft(TimeSpan now)
    {
        _usedAt = now;
        _hadConsumer = true;
    }

    /// <summary>Keeps the queue for the <see cref="Grace"/>, because it may have consumers that it does not know.</summary>
    public void Keep(TimeSpan now) => _keptUntil = now + Grace;
}
