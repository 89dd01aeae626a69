using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Amqp.Channels;

/// <summary>Pauses a part of a channel for a quota. AMQP can't tell a client to wait, so the broker waits.</summary>
/// <remarks>When the pause is over, the throttle sends itself to the channel's actor, which calls <see cref="End"/>.</remarks>
internal sealed class Throttle(TimeProvider time, IActorRef owner) : IDisposable, IDeadLetterSuppression
{
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(int.MaxValue);

    private ITimer? _timer;

    public bool IsPaused => _timer is not null;

    /// <summary>Has no effect during a pause. The quota keeps the debt, so the next pause is longer.</summary>
    public void Pause(TimeSpan? wait)
    {
        if (wait is not { Ticks: > 0 } length || IsPaused) return;
        _timer = time.CreateTimer(
            _ => owner.Tell(this, ActorRefs.NoSender), null, length < Longest ? length : Longest, Timeout.InfiniteTimeSpan);
    }

    public void End()
    {
        _timer?.Dispose();
        _timer = null;
    }

    public void Dispose() => End();
}
