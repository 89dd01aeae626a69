using System.Buffers;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Integrity;

/// <summary>Reads a file forward, in chunks. Blocks that the disk can't read appear as 0xFF bytes, so they fail a checksum like any
/// other corruption, and the blocks around them can be used.</summary>
/// <param name="end">The position at which reading stops.</param>
/// <param name="neededEnd">The caller expects to need few bytes after this position, so whole chunks are not read there.</param>
internal sealed class ChunkReader(ILogFile file, long end, long? neededEnd = null) : IDisposable
{
    private const int ChunkBytes = 256 << 10;
    private const int BlockBytes = 4 << 10;

    /// <summary>Beyond this, the disk has failed as a whole. Each failed read may take seconds.</summary>
    private const int MaxUnreadableBlocks = 256;

    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(ChunkBytes);
    private long _start;
    private int _count;
    private int _unreadableBlocks;

    /// <summary>The positions between which the buffer has 0xFF bytes for unreadable blocks, or null.</summary>
    private (long Start, long End)? _unreadable;

    public bool HasUnreadableBlocks => _unreadableBlocks > 0;

    /// <summary>Returns the buffered bytes from the position on, which are valid until the next call.</summary>
    /// <returns>At least <paramref name="atLeast"/> bytes, unless the file ends before.</returns>
    /// <exception cref="IOException">The disk has failed.</exception>
    public ReadOnlySpan<byte> At(long position, int atLeast, bool readsAhead = true)
    {
        var within = position - _start;
        if (within >= 0 && within + atLeast <= _count) return _bytes.AsSpan((int)within, _count - (int)within);
        if (atLeast > _bytes.Length)
        {
            Dispose();
            _bytes = ArrayPool<byte>.Shared.Rent(atLeast);
        }
        var wanted = Math.Max(readsAhead ? ReadAheadAt(position) : 0, atLeast);
        _start = position;
        _count = 0;
        _unreadable = null;
        _count = Read(_bytes.AsSpan(0, (int)Math.Clamp(end - position, 0, wanted)), position);
        return _bytes.AsSpan(0, _count);
    }

    /// <summary>Returns bytes that the caller has verified. A block that has failed since then must not appear as 0xFF bytes.</summary>
    /// <exception cref="IOException">The disk can't read the bytes.</exception>
    public ReadOnlySpan<byte> Exactly(long position, int count)
    {
        var bytes = At(position, count)[..count];
        if (!(position < _unreadable?.End && position + count > _unreadable?.Start)) return bytes;
        return file.Read(_bytes.AsSpan((int)(position - _start), count), position) == count ? bytes : throw new EndOfStreamException();
    }

    /// <summary>Computes the CRC of the batch at a position in chunks, because a corrupt length may claim gigabytes.</summary>
    /// <returns>Null if the file ends within the batch.</returns>
    public uint? CrcOf(long position, in RecordBatchHeader header)
    {
        var crc = 0u;
        var batchEnd = position + header.TotalBytes;
        for (var at = position + RecordBatchHeader.CrcCoversFrom; at < batchEnd;)
        {
            var part = At(at, 1);
            if (part.IsEmpty) return null;
            if (part.Length > batchEnd - at) part = part[..(int)(batchEnd - at)];
            crc = Crc32C.Append(crc, part);
            at += part.Length;
        }
        return crc;
    }

    public void Dispose()
    {
        if (_bytes.Length > 0) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = [];
        _count = 0;
    }

    /// <summary>A caller that reads on after its expected end is within a large batch, so the reads grow.</summary>
    private long ReadAheadAt(long position) =>
        Math.Clamp(Math.Abs((neededEnd ?? end) - position) * (position > neededEnd ? 4 : 1), BlockBytes, ChunkBytes);

    private int Read(Span<byte> buffer, long position)
    {
        try
        {
            return file.Read(buffer, position);
        }
        catch (IOException e) when (LogStorageException.IsOfDisk(e))
        {
            return ReadBlocks(buffer, position);
        }
    }

    private int ReadBlocks(Span<byte> buffer, long position)
    {
        for (var done = 0; done < buffer.Length;)
        {
            var block = buffer.Slice(done, (int)Math.Min(BlockBytes - ((position + done) % BlockBytes), buffer.Length - done));
            try
            {
                var read = file.Read(block, position + done);
                if (read < block.Length) return done + read;
            }
            catch (IOException e) when (LogStorageException.IsOfDisk(e) && ++_unreadableBlocks <= MaxUnreadableBlocks)
            {
                block.Fill(byte.MaxValue);
                _unreadable = (_unreadable?.Start ?? position + done, position + done + block.Length);
            }
            done += block.Length;
        }
        return buffer.Length;
    }
}
