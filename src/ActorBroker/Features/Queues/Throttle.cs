using ActorBroker.Sockets;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>Pauses a part of an actor for a quota, where the broker can't tell a client to wait.</summary>
/// <param name="connection">The connection that the pauses count for, if there is one.</param>
internal sealed class Throttle(TimeProvider time, IActorRef owner, ConnectionStatus? connection = null) : IDisposable
{
    private readonly ActorTimer _end = new(time, owner);

    public bool IsPaused { get; private set; }

    /// <summary>Does not extend a running pause. The quota keeps the debt, so the next pause is longer.</summary>
    public void Pause(TimeSpan? wait)
    {
        if (wait is not { Ticks: > 0 } length || IsPaused) return;
        connection?.CountThrottled(length);
        Delay(length);
    }

    /// <summary>Pauses for a reason other than a quota. No pause may be running.</summary>
    public void Delay(TimeSpan length)
    {
        IsPaused = true;
        _end.FireWithin(length);
    }

    public void Receive(ISignal signal) => IsPaused &= !_end.Fires(signal);

    public void Dispose() => _end.Dispose();
}
