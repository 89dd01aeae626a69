using System.Buffers;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Segments;

/// <summary>
/// Consecutive whole batches of one segment file, to be sent or read on any thread. The file stays open until the range is
/// disposed, even if the segment is deleted meanwhile.
/// </summary>
internal sealed class LogRange : IDisposable
{
    private const int LoadBytes = 256 << 10;

    private LogSegment? _segment;

    internal LogRange(LogSegment segment, ILogFile file, long position, int lengthBytes, Offset firstOffset, Offset endOffset)
    {
        _segment = segment;
        File = file;
        Position = position;
        LengthBytes = lengthBytes;
        FirstOffset = firstOffset;
        EndOffset = endOffset;
        SegmentOffset = segment.BaseOffset;
    }

    private LogRange(Offset at)
    {
        File = EmptyFile.Instance;
        FirstOffset = EndOffset = SegmentOffset = at;
    }

    public ILogFile File { get; }

    /// <summary>The segment, or null if the range is empty or disposed.</summary>
    internal LogSegment? Segment => _segment;

    /// <summary>The handle for <c>sendfile</c>, or null if the file is in memory.</summary>
    public SafeFileHandle? Handle => File.Handle;

    /// <summary>The position of the first batch in the file.</summary>
    public long Position { get; }

    public int LengthBytes { get; }

    public bool IsEmpty => LengthBytes == 0;

    /// <summary>
    /// The first batch's base offset. It may be lower than the requested offset, as only whole batches are sent.
    /// </summary>
    public Offset FirstOffset { get; }

    /// <summary>The offset after the last record.</summary>
    public Offset EndOffset { get; }

    /// <summary>
    /// The segment's base offset. A range does not grow later if its segment is not the active one.
    /// </summary>
    public Offset SegmentOffset { get; }

    /// <summary>True if the offsets of the first batch, or of one shortly before it, may be corrupt.</summary>
    public bool HasDoubtfulOffsets { get; init; }

    /// <summary>Samples of the bytes are in the page cache, so reading probably does not wait for the disk.</summary>
    public bool IsInMemory => IsEmpty || File.IsCached(Position, LengthBytes);

    /// <summary>Reads the range into the page cache, unless it is there.</summary>
    /// <exception cref="IOException">The disk can't be read.</exception>
    /// <exception cref="WouldWaitException">The range is not there, and <see cref="DiskWaits"/> are refused.</exception>
    public void Load()
    {
        if (IsInMemory) return;
        DiskWaits.ThrowIfRefused();
        var scratch = ArrayPool<byte>.Shared.Rent(LoadBytes);
        try
        {
            for (var start = 0; start < LengthBytes;)
            {
                var count = Read(scratch, start);
                if (count == 0) return;
                start += count;
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(scratch);
        }
    }

    internal static LogRange Empty(Offset at) => new(at);

    /// <summary>Copies the bytes of the range from <paramref name="start"/> on.</summary>
    /// <returns>The number of copied bytes. The buffer is not full only at the range's end.</returns>
    public int Read(Span<byte> buffer, int start = 0)
    {
        var count = Math.Min(buffer.Length, LengthBytes - start);
        return count <= 0 ? 0 : File.ReadBatches(buffer[..count], Position + start);
    }

    public byte[] ToArray()
    {
        var bytes = new byte[LengthBytes];
        return bytes.AsSpan(0, Read(bytes)).ToArray();
    }

    /// <summary>Releases the file. Further calls do nothing.</summary>
    public void Dispose() => Interlocked.Exchange(ref _segment, null)?.Release();

    /// <summary>Releases the file, and closes it unless it has other users. Its next user may get a lower handle.</summary>
    public void DisposeAndClose()
    {
        var segment = _segment;
        Dispose();
        segment?.LogFile.TryClose();
    }
}
