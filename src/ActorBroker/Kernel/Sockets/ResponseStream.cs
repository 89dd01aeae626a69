using ActorBroker.Core.Quotas;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Sockets;

/// <summary>Sends a Fetch response, which does not fit into one buffer. Small pieces are collected in a buffer and sent together, as are
/// records that are read from files. It allows one writer at a time.</summary>
internal sealed class ResponseStream(ClientSocket socket, SocketBufferPool buffers, ClientMemory memory)
{
    /// <summary>With this buffer, sending is at most 10 % slower than <c>sendfile</c>. A larger buffer is not faster.</summary>
    private const int ChunkBytes = 256 << 10;

    private SocketBuffer? _buffer;
    private int _length;

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        while (bytes.Length > 0)
        {
            var count = Math.Min(bytes.Length, Room.Length);
            bytes[..count].CopyTo(Room);
            bytes = bytes[count..];
            _length += count;
            if (Room.IsEmpty) await FlushAsync().ConfigureAwait(false);
        }
    }

    /// <exception cref="IOException">The file is shorter than the range: the response can't be completed.</exception>
    public async ValueTask WriteAsync(LogRange range)
    {
        if (socket.SendsFrom(range))
        {
            await FlushAsync().ConfigureAwait(false);
            socket.Status?.CountSent(range.LengthBytes);
            await socket.SendAsync(range).ConfigureAwait(false);
            return;
        }
        for (var read = 0; read < range.LengthBytes;)
        {
            var count = range.Read(Room.Span, read);
            if (count == 0)
                throw new EndOfStreamException($"{range.LengthBytes - read} bytes are missing at the end of a segment");
            read += count;
            _length += count;
            if (Room.IsEmpty) await FlushAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Returns when the operating system has taken all written bytes.</summary>
    public async ValueTask FlushAsync()
    {
        if (_length == 0) return;
        socket.Status?.CountSent(_length);
        await socket.SendAllAsync(_buffer!.Bytes.AsMemory(0, _length)).ConfigureAwait(false);
        _length = 0;
    }

    /// <summary>Returns the buffer to its pool, after the last flush or a failure.</summary>
    public void Reset()
    {
        _buffer?.Release();
        _buffer = null;
        _length = 0;
    }

    private Memory<byte> Room => (_buffer ??= RentChunk()).Bytes.AsMemory(_length);

    private SocketBuffer RentChunk()
    {
        var account = memory.Responses;
        if (!account.TryReserveSpare(ChunkBytes)) return buffers.Rent(SocketBufferPool.Smallest);
        var chunk = buffers.Rent(ChunkBytes);
        chunk.Reservation = (account, ChunkBytes);
        return chunk;
    }
}
