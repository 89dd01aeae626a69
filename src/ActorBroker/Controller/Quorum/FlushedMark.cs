using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Controller.Quorum;

/// <summary>
/// The flushed end of a voter's log, in a file beside the log. A log that ends earlier has lost entries that the voter acknowledged. The
/// log itself can't detect that: its recovery truncates unreadable batches, since a crash may leave half a batch.
/// </summary>
/// <remarks>
/// Two slots are written in turn, so that a crash leaves one of them. The mark is written after the log was flushed, and is not flushed
/// itself: after a power cut it may be too low (by at most half a minute of writes), and never too high. Before the log is truncated, the
/// lower mark is flushed.
/// </remarks>
internal sealed class FlushedMark : IDisposable
{
    /// <summary>A slot has the number of writes, the offset, and a CRC-32C of both.</summary>
    private const int SlotBytes = sizeof(long) + sizeof(long) + sizeof(uint);

    private readonly ILogFile _file;
    private long _writes;

    private FlushedMark(ILogFile file) => _file = file;

    public Offset End { get; private set; }

    public static FlushedMark Open(ILogFileSystem files, string path)
    {
        var mark = new FlushedMark(files.Open(path, LogFileMode.OpenOrCreate));
        Span<byte> slots = stackalloc byte[2 * SlotBytes];
        var read = mark._file.Read(slots, 0);
        for (var at = 0; at + SlotBytes <= read; at += SlotBytes)
        {
            var slot = slots.Slice(at, SlotBytes);
            if (Crc32C.Compute(slot[..^sizeof(uint)]) != BinaryPrimitives.ReadUInt32BigEndian(slot[^sizeof(uint)..])) continue;
            var writes = BinaryPrimitives.ReadInt64BigEndian(slot);
            if (writes > mark._writes)
                (mark._writes, mark.End) = (writes, new Offset(BinaryPrimitives.ReadInt64BigEndian(slot[sizeof(long)..])));
        }
        return mark;
    }

    /// <summary>Records that the log was flushed up to <paramref name="end"/>.</summary>
    public void Raise(Offset end)
    {
        if (end > End) Write(end);
    }

    /// <summary>Lowers the mark durably before the log is truncated to <paramref name="end"/>.</summary>
    public void Lower(Offset end)
    {
        if (end >= End) return;
        Write(end);
        _file.Flush();
    }

    public void Dispose() => _file.Dispose();

    private void Write(Offset end)
    {
        Span<byte> slot = stackalloc byte[SlotBytes];
        BinaryPrimitives.WriteInt64BigEndian(slot, ++_writes);
        BinaryPrimitives.WriteInt64BigEndian(slot[sizeof(long)..], end.Value);
        BinaryPrimitives.WriteUInt32BigEndian(slot[^sizeof(uint)..], Crc32C.Compute(slot[..^sizeof(uint)]));
        _file.Write(slot, _writes % 2 * SlotBytes);
        End = end;
    }
}
