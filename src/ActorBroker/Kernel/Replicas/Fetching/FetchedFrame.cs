using System.Buffers;

namespace ActorBroker.Replicas.Fetching;

/// <summary>The bytes of one Fetch response, in a pooled buffer. The buffer returns to the pool when all replicas have processed their
/// parts. Only the fetcher calls this type.</summary>
internal sealed class FetchedFrame(ArrayPool<byte> pool, byte[] pooled, int length)
{
    private byte[]? _pooled = pooled;
    private bool _isAbandoned;

    public ReadOnlyMemory<byte> Bytes => _pooled.AsMemory(0, LengthBytes);

    public int LengthBytes { get; } = length;

    /// <summary>The number of replicas that are processing their parts.</summary>
    public int Users { get; private set; }

    public void Use() => Users++;

    /// <summary>Records that a replica has processed its part.</summary>
    public void Release()
    {
        Users--;
        ReturnIfUnused();
    }

    /// <summary>Stops waiting for a replica. That replica may still read its part, so the buffer does not return to the pool.</summary>
    public void Abandon()
    {
        _isAbandoned = true;
        Users--;
    }

    /// <summary>Call this after the last <see cref="Use"/>.</summary>
    public void ReturnIfUnused()
    {
        if (Users > 0 || _isAbandoned || _pooled is not { } bytes) return;
        _pooled = null;
        pool.Return(bytes);
    }
}
