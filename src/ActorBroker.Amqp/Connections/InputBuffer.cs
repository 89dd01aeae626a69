using ActorBroker.Amqp.Wire;

namespace ActorBroker.Amqp.Connections;

/// <summary>The received bytes that are not used yet. The buffer grows only when received bytes have filled it.</summary>
internal sealed class InputBuffer
{
    private byte[] _bytes = new byte[1024];
    private int _length;
    private bool _wasFull;

    public ReadOnlySpan<byte> Unused => _bytes.AsSpan(0, _length);

    /// <summary>Returns the target of the next receive. The buffer must not change until <see cref="Received"/>.</summary>
    public Memory<byte> Room(int frameMax)
    {
        var limit = Math.Max(frameMax, ConnectionLimits.LoginFrameBytes) + Frame.OverheadBytes;
        if (_wasFull && _bytes.Length < limit) Array.Resize(ref _bytes, Math.Min(4 * _bytes.Length, limit));
        return _bytes.AsMemory(_length);
    }

    public void Received(int count) => _wasFull = (_length += count) == _bytes.Length;

    public void Used(int count)
    {
        Unused[count..].CopyTo(_bytes);
        _length -= count;
    }
}
