using Akka.Actor;

namespace ActorBroker.Threads;

/// <summary>A message that an actor passes on to the helpers that it owns.</summary>
internal interface ISignal;

/// <summary>A timer that sends itself to an actor. Unlike the actor's own timers, it can use the clients' clock, which no test
/// stops.</summary>
internal sealed class ActorTimer(TimeProvider time, IActorRef owner) : ISignal, IDisposable
{
    private static readonly TimeSpan Longest = TimeSpan.FromDays(1);

    private ITimer? _timer;
    private TimeSpan? _due;

    /// <summary>Fires after the delay at the latest. An earlier time stays in effect.</summary>
    public void FireWithin(TimeSpan delay)
    {
        // Timers count whole milliseconds, and would otherwise fire repeatedly during the last one.
        delay = TimeSpan.FromMilliseconds(Math.Ceiling(Math.Clamp(delay.TotalMilliseconds, 0, Longest.TotalMilliseconds)));
        var due = time.MonotonicNow() + delay;
        if (_due <= due) return;
        Dispose();
        _due = due;
        if (delay > TimeSpan.Zero)
            _timer = time.CreateTimer(static timer => ((ActorTimer)timer!).Fire(), this, delay, Timeout.InfiniteTimeSpan);
        if (time.MonotonicNow() >= due) Fire(); // A test may have advanced the clock while the timer was being started.
    }

    /// <summary>True if the signal is this timer, and the timer was set. It is then no longer set.</summary>
    public bool Fires(object signal)
    {
        if (signal != this || _due is null) return false;
        Dispose();
        return true;
    }

    /// <summary>Cancels the timer. It can be set again.</summary>
    public void Dispose()
    {
        _timer?.Dispose();
        _timer = null;
        _due = null;
    }

    private void Fire() => owner.Tell(this, ActorRefs.NoSender);
}
