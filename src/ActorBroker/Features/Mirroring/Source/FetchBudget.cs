using ActorBroker.Sockets;
using ActorBroker.Threads;

namespace ActorBroker.Mirroring.Source;

/// <summary>Limits the rate at which one broker fetches for a mirror, and the fetched bytes that wait to be stored. Thread-safe.</summary>
/// <param name="bytesPerSecond">Null for no limit.</param>
internal sealed class FetchBudget(long? bytesPerSecond, TimeProvider time)
{
    /// <summary>Leaves room for the partitions' headers in the largest pooled buffer.</summary>
    private const int MaxResponseBytes = SocketBufferPool.Largest - (256 << 10);

    private const long MaxHeldBytes = 64 << 20;

    private static readonly TimeSpan RecheckDelay = TimeSpan.FromMilliseconds(10);

    private readonly Lock _gate = new();
    private TimeSpan _throttledUntil;
    private long _heldBytes;

    /// <summary>The size of one response. Under a throttle it is a quarter of a second's share, which keeps the rate even.</summary>
    public int ResponseBytes { get; } = (int)Math.Min(bytesPerSecond / 4 ?? long.MaxValue, MaxResponseBytes);

    /// <summary>How long the next request must wait before it asks again, or zero if it can be sent.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_gate)
            {
                var throttle = _throttledUntil - time.MonotonicNow();
                return throttle > TimeSpan.Zero || _heldBytes >= MaxHeldBytes ? Max(throttle, RecheckDelay) : TimeSpan.Zero;
            }
        }
    }

    public void Received(long bytes)
    {
        if (bytesPerSecond is not { } rate) return;
        lock (_gate) _throttledUntil = Max(_throttledUntil, time.MonotonicNow()) + TimeSpan.FromSeconds((double)bytes / rate);
    }

    /// <param name="bytes">The bytes that a partition now holds, or a negative number for those that it has released.</param>
    public void Hold(long bytes)
    {
        lock (_gate) _heldBytes += bytes;
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;
}
