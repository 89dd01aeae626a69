using ActorBroker.Core.Quotas;

namespace ActorBroker.Sockets;

/// <summary>
/// A pinned buffer with a reference count. Requests are processed without a copy, so several owners share the buffer: the reader while it
/// receives, and each frame until its request is done. The last <see cref="Release"/> returns the buffer to its pool.
/// </summary>
internal sealed class SocketBuffer
{
    private readonly SocketBufferPool _pool;
    private int _holders;

    internal SocketBuffer(SocketBufferPool pool, int sizeClass, int capacity)
    {
        _pool = pool;
        SizeClass = sizeClass;
        Bytes = GC.AllocateUninitializedArray<byte>(capacity, pinned: true);
    }

    public byte[] Bytes { get; }

    public int Capacity => Bytes.Length;

    /// <summary>True if the caller is the only owner, so that it may overwrite the bytes.</summary>
    public bool IsHeldOnce => Volatile.Read(ref _holders) == 1;

    internal int SizeClass { get; }

    /// <summary>The memory that is released when the buffer returns to its pool.</summary>
    internal (MemoryAccount? Account, int Bytes) Reservation { get; set; }

    public void Hold() => Interlocked.Increment(ref _holders);

    public void Release()
    {
        if (Interlocked.Decrement(ref _holders) == 0) _pool.Return(this);
    }

    internal void HoldFirst() => _holders = 1;
}
