using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Pauses a part of an actor for a quota, where the broker can't tell a client to wait.</summary>
internal sealed class Throttle(TimeProvider time, IActorRef owner) : IDisposable
{
    private readonly Alarm _end = new(time, owner);

    public bool IsPaused { get; private set; }

    /// <summary>Does not extend a running pause. The quota keeps the debt, so the next pause is longer.</summary>
    public void Pause(TimeSpan? wait)
    {
        if (wait is not { Ticks: > 0 } length || IsPaused) return;
        IsPaused = true;
        _end.RingWithin(length);
    }

    public void Receive(ISignal signal) => IsPaused &= !_end.Rings(signal);

    public void Dispose() => _end.Dispose();
}
