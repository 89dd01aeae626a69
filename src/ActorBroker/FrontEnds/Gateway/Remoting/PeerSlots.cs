namespace ActorBroker.Gateway.Remoting;

/// <summary>Assigns the addresses of connections. Akka.Remote keeps some state for each address that it has ever seen, so addresses are
/// reused. Thread-safe.</summary>
/// <param name="gate">Akka.Remote's <c>retry-gate-closed-for</c>.</param>
internal sealed class PeerSlots(TimeSpan gate, TimeProvider time)
{
    /// <summary>After this time Akka.Remote has long stopped the actors of a connection, and no longer gates its address.</summary>
    private readonly TimeSpan _rest = 12 * gate;

    private readonly Lock _lock = new();
    private readonly Queue<(int Slot, long Since)> _free = new();
    private int _count;

    public int Take()
    {
        lock (_lock)
            return _free.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Since) >= _rest ? _free.Dequeue().Slot : _count++;
    }

    public void Return(int slot)
    {
        lock (_lock) _free.Enqueue((slot, time.GetTimestamp()));
    }
}
