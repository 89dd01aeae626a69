using System.Buffers;
using System.Numerics;

namespace ActorBroker.Replicas.Fetching;

/// <summary>The buffers for the responses of one leader. Thread-safe.</summary>
/// <remarks>The shared pool keeps a buffer of each size for each thread and processor, which is many times the memory that large responses
/// need. So large responses reuse one buffer, which the garbage collector may take while no response uses it.</remarks>
internal sealed class ResponseBuffers : ArrayPool<byte>
{
    internal const int MaxSharedBytes = 256 << 10;

    private readonly WeakReference<byte[]?> _spare = new(null);

    public override byte[] Rent(int minimumLength)
    {
        if (minimumLength <= MaxSharedBytes) return Shared.Rent(minimumLength);
        lock (_spare)
        {
            if (_spare.TryGetTarget(out var spare) && spare.Length >= minimumLength)
            {
                _spare.SetTarget(null);
                return spare;
            }
        }
        return GC.AllocateUninitializedArray<byte>((int)Math.Min(BitOperations.RoundUpToPowerOf2((uint)minimumLength), Array.MaxLength));
    }

    public override void Return(byte[] array, bool clearArray = false)
    {
        if (array.Length <= MaxSharedBytes) Shared.Return(array, clearArray);
        else lock (_spare) _spare.SetTarget(array);
    }
}
