using System.Collections.Concurrent;
using System.Numerics;

namespace ActorBroker.Sockets;

/// <summary>
/// A pool of buffers whose sizes are powers of two from <see cref="Smallest"/> to <see cref="Largest"/>. Larger buffers are created for one
/// request and then left to the garbage collector.
/// </summary>
/// <param name="maxIdleBytes">The total size of unused buffers that the pool keeps.</param>
internal sealed class SocketBufferPool(long maxIdleBytes)
{
    public const int Smallest = 8 << 10;
    public const int Largest = 8 << 20;

    private static readonly int SmallestLog2 = BitOperations.Log2(Smallest);

    private readonly ConcurrentQueue<SocketBuffer>[] _idle = MakeQueues();
    private long _idleBytes;
    private long _usedBytes;

    /// <summary>The total size of the buffers that are in use.</summary>
    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>Returns a buffer of at least this capacity, which the caller must release.</summary>
    public SocketBuffer Rent(int capacity)
    {
        var sizeClass = SizeClassOf(capacity);
        if (sizeClass < _idle.Length && _idle[sizeClass].TryDequeue(out var buffer))
            Interlocked.Add(ref _idleBytes, -buffer.Capacity);
        else buffer = new SocketBuffer(this, sizeClass, sizeClass < _idle.Length ? Smallest << sizeClass : capacity);
        Interlocked.Add(ref _usedBytes, buffer.Capacity);
        buffer.HoldFirst();
        return buffer;
    }

    internal void Return(SocketBuffer buffer)
    {
        Interlocked.Add(ref _usedBytes, -buffer.Capacity);
        buffer.Reservation.Account?.Release(buffer.Reservation.Bytes);
        buffer.Reservation = default;
        if (buffer.SizeClass >= _idle.Length) return;
        if (_idle[buffer.SizeClass].IsEmpty) MakeRoom(buffer.Capacity);
        if (Interlocked.Add(ref _idleBytes, buffer.Capacity) > maxIdleBytes) Interlocked.Add(ref _idleBytes, -buffer.Capacity);
        else _idle[buffer.SizeClass].Enqueue(buffer);
    }

    /// <summary>Discards idle buffers, so that those left by an earlier burst can't keep another size out of the pool.</summary>
    private void MakeRoom(int bytes)
    {
        for (var sizeClass = _idle.Length - 1; sizeClass >= 0 && IsFull(); sizeClass--)
        {
            while (IsFull() && _idle[sizeClass].TryDequeue(out var idle)) Interlocked.Add(ref _idleBytes, -idle.Capacity);
        }

        bool IsFull() => Volatile.Read(ref _idleBytes) + bytes > maxIdleBytes;
    }

    private static int SizeClassOf(int capacity) =>
        capacity <= Smallest ? 0 : BitOperations.Log2((uint)capacity - 1) + 1 - SmallestLog2;

    private static ConcurrentQueue<SocketBuffer>[] MakeQueues()
    {
        var queues = new ConcurrentQueue<SocketBuffer>[BitOperations.Log2(Largest) - SmallestLog2 + 1];
        for (var i = 0; i < queues.Length; i++) queues[i] = new();
        return queues;
    }
}
