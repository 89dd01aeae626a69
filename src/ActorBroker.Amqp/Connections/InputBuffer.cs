using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;

namespace ActorBroker.Amqp.Connections;

/// <summary>The received bytes that are not used yet. The buffer grows only when received bytes have filled it.</summary>
internal sealed class InputBuffer(ClientMemory memory)
{
    /// <summary>A buffer up to this size is part of the connection's own memory.</summary>
    private const int FreeBytes = ConnectionLimits.LoginFrameBytes + Frame.OverheadBytes;

    private byte[] _bytes = new byte[1024];
    private int _length;
    private bool _wasFull;

    public ReadOnlySpan<byte> Unused => _bytes.AsSpan(0, _length);

    /// <summary>Returns the target of the next receive. The buffer must not change until <see cref="Received"/>.</summary>
    /// <returns>An empty target if the next frame needs a larger buffer, and the user has no memory for it.</returns>
    public Memory<byte> Room(int frameMax)
    {
        var limit = Math.Max(frameMax, ConnectionLimits.LoginFrameBytes) + Frame.OverheadBytes;
        var size = Math.Min(4 * _bytes.Length, limit);
        if (_wasFull && size > _bytes.Length && TryReserve(size)) Array.Resize(ref _bytes, size);
        return _bytes.AsMemory(_length);
    }

    public void Received(int count) => _wasFull = (_length += count) == _bytes.Length;

    public void Used(int count)
    {
        Unused[count..].CopyTo(_bytes);
        _length -= count;
    }

    private bool TryReserve(int size)
    {
        // The buffer counts twice, because a connection without a backlog may always turn one read into commands.
        var bytes = 2 * (size - Math.Max(_bytes.Length, FreeBytes));
        if (bytes <= 0) return true;
        return _length == _bytes.Length ? memory.Connection.TryReserve(bytes) : memory.Connection.TryReserveSpare(bytes);
    }
}
