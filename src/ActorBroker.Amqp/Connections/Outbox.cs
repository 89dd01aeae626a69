using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Amqp.Connections;

/// <summary>The bytes for a socket, in order. All that arrives during one write goes out with the next write.</summary>
/// <typeparam name="TReceipt">Is returned when the bytes with which it was added are sent.</typeparam>
internal sealed class Outbox<TReceipt>
{
    private const int ChunkBytes = 256 << 10;

    private readonly Queue<WireWriter> _chunks = new();
    private readonly Queue<(long End, TReceipt Receipt)> _receipts = new();
    private WireWriter? _open;
    private long _added;
    private long _sent;

    public long Bytes => _added - _sent;

    public void Add(ReadOnlySpan<byte> bytes, TReceipt receipt)
    {
        _receipts.Enqueue((_added += bytes.Length, receipt));
        while (!bytes.IsEmpty)
        {
            if (_open is null or { Length: ChunkBytes }) _chunks.Enqueue(_open = new(0));
            var length = Math.Min(bytes.Length, ChunkBytes - _open.Length);
            _open.Raw(bytes[..length]);
            bytes = bytes[length..];
        }
    }

    /// <summary>Returns the bytes of the next write, which stay unchanged until <see cref="Sent"/>.</summary>
    public ReadOnlyMemory<byte> Next()
    {
        if (_chunks.Count == 1) _open = null;
        return _chunks.Peek().WrittenMemory;
    }

    /// <returns>The number of sent bytes.</returns>
    public int Sent(Action<TReceipt> confirm)
    {
        using var chunk = _chunks.Dequeue();
        _sent += chunk.Length;
        while (_receipts.TryPeek(out var next) && next.End <= _sent) confirm(_receipts.Dequeue().Receipt);
        return chunk.Length;
    }
}
