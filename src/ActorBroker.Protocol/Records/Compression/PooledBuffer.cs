using System.Buffers;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>A growing buffer from the shared pool with a maximum size. Its only owner returns the memory by
/// <see cref="Dispose"/>.</summary>
internal sealed class PooledBuffer(int maxBytes = int.MaxValue, int initialBytes = 4096) : IBufferWriter<byte>, IRecordSink, IDisposable
{
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(Math.Max(1, Math.Min(initialBytes, maxBytes)));

    public int MaxBytes { get; } = maxBytes;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> WrittenSpan => _bytes.AsSpan(0, Length);

    public ReadOnlyMemory<byte> WrittenMemory => _bytes.AsMemory(0, Length);

    internal Span<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>The room that the buffer has without new memory.</summary>
    private Span<byte> Free => _bytes.AsSpan(Length, Math.Min(_bytes.Length, MaxBytes) - Length);

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(Math.Max(1, sizeHint));
        return _bytes.AsMemory(Length, Free.Length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(Math.Max(1, sizeHint));
        return Free;
    }

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _bytes.Length - Length);
        Length += count;
    }

    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty) return;
        bytes.CopyTo(GetSpan(bytes.Length));
        Length += bytes.Length;
    }

    /// <summary>Removes all bytes, but keeps the memory.</summary>
    public void Clear() => Length = 0;

    public void Dispose()
    {
        var bytes = Interlocked.Exchange(ref _bytes, []);
        Length = 0;
        if (bytes.Length > 0) ArrayPool<byte>.Shared.Return(bytes);
    }

    private void Reserve(int count)
    {
        ObjectDisposedException.ThrowIf(_bytes.Length == 0, this);
        if (count <= Math.Min(_bytes.Length, MaxBytes) - Length) return;
        if (count > MaxBytes - Length) throw this.TooLarge();
        var size = (int)Math.Min(Math.Max((long)Length + count, 2L * _bytes.Length), MaxBytes);
        var larger = ArrayPool<byte>.Shared.Rent(size);
        Written.CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}

/// <summary>A stream that writes into a <see cref="PooledBuffer"/>, and does not dispose it.</summary>
internal sealed class PooledBufferStream(PooledBuffer output) : Stream
{
    public override bool CanRead => false;
    public override bool CanSeek => false;
    public override bool CanWrite => true;
    public override long Length => output.Length;
    public override long Position { get => output.Length; set => throw new NotSupportedException(); }

    public override void Write(byte[] buffer, int offset, int count) => output.Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer) => output.Write(buffer);

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
