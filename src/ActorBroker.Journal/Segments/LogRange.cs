using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Journal.Segments;

/// <summary>
/// Consecutive verified batches of one segment file, to be sent or read on any thread. The file stays open until the range is
/// disposed, even if the segment is deleted meanwhile.
/// </summary>
internal sealed class LogRange : IDisposable
{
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

    /// <summary>False if compaction or an accepted loss has left only batches without records.</summary>
    public bool HasRecords { get; init; }

    /// <summary>True if a batch belongs to a transaction.</summary>
    public bool HasTransactions { get; init; }

    /// <summary>True if a large batch is so old that it had to be verified, now or just before.</summary>
    public bool IsBacklog { get; init; }

    /// <summary>Saves a repeated search from verifying these records again.</summary>
    public VerifiedBytes Verified { get; init; }

    /// <summary>Samples of the bytes are in the page cache, so reading probably does not wait for the disk.</summary>
    public bool IsInMemory => IsEmpty || File.IsCached(Position, LengthBytes);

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
