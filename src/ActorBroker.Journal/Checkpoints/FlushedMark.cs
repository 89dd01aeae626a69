using System.Buffers.Binary;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Checkpoints;

/// <summary>
/// Records a log's flushed end offset in a sidecar file. It distinguishes corruption from a torn write: invalid bytes below the mark were
/// once intact, and a log that ends below it has lost records. The class is thread-safe.
/// </summary>
/// <remarks>
/// Two slots are written in turn, so that a crash leaves one of them. The mark is written after the log was flushed, and is flushed
/// itself only once for each segment: after a power cut it may be too low (by at most half a minute of writes), and never too high. Before
/// the log is truncated, the lower mark is made durable.
/// </remarks>
internal sealed class FlushedMark : IDisposable
{
    /// <summary>The file's name in a partition's folder.</summary>
    public const string FileName = "flushed-offset";

    /// <summary>A slot has the number of writes, the offset, and a CRC-32C of both.</summary>
    private const int SlotBytes = sizeof(long) + sizeof(long) + sizeof(uint);

    private readonly ILogFileSystem _files;
    private readonly string _path;
    private readonly Lock _gate = new();

    /// <summary>Null until the first write.</summary>
    private SharedFile? _file;

    private long _writes;
    private bool _isDisposed;

    private FlushedMark(ILogFileSystem files, string path)
    {
        _files = files;
        _path = path;
    }

    public Offset End { get; private set; }

    /// <summary>How often the mark was lowered.</summary>
    public int Generation { get; private set; }

    public static FlushedMark Open(ILogFileSystem files, string path)
    {
        var mark = new FlushedMark(files, path);
        ReadOnlySpan<byte> slots = files.FileExists(path) ? WholeFile.ReadUnlessCorrupt(files, path) : [];
        for (var at = 0; at + SlotBytes <= slots.Length; at += SlotBytes)
        {
            var slot = slots.Slice(at, SlotBytes);
            if (Crc32C.Compute(slot[..^sizeof(uint)]) != BinaryPrimitives.ReadUInt32BigEndian(slot[^sizeof(uint)..])) continue;
            var writes = BinaryPrimitives.ReadInt64BigEndian(slot);
            if (writes <= mark._writes) continue;
            mark._writes = writes;
            mark.End = new Offset(BinaryPrimitives.ReadInt64BigEndian(slot[sizeof(long)..]));
        }
        return mark;
    }

    /// <summary>Records that the log was flushed up to <paramref name="end"/>.</summary>
    /// <param name="generation">The <see cref="Generation"/> at the start of a flush that ran beside the log's owner. After a truncation
    /// meanwhile, the offset may belong to other records.</param>
    /// <param name="flushes">Makes the mark durable, which costs another flush.</param>
    public void Raise(Offset end, int? generation = null, bool flushes = false)
    {
        lock (_gate)
            if (end > End && !_isDisposed && (generation ?? Generation) == Generation)
                Write(end, flushes);
    }

    /// <summary>Lowers the mark durably before the log is truncated to <paramref name="end"/>.</summary>
    public void Lower(Offset end)
    {
        lock (_gate)
        {
            Generation++;
            if (end >= End) return;
            try
            {
                Write(end, flushes: true);
            }
            catch (IOException e) when (LogStorageException.IsFull(e))
            {
                Delete(); // A mark that is too low only knows less.
            }
        }
    }

    /// <summary>The method never waits, so that the log's owner does not wait for a flush.</summary>
    public void CloseIfIdle() => _file?.CloseIfIdle();

    public void Dispose()
    {
        _isDisposed = true;
        _file?.Dispose();
    }

    private void Delete()
    {
        _file!.Delete();
        _file = null;
        End = Offset.Zero;
        _files.FlushDirectory(Path.GetDirectoryName(_path)!);
    }

    private void Write(Offset end, bool flushes)
    {
        Span<byte> slot = stackalloc byte[SlotBytes];
        BinaryPrimitives.WriteInt64BigEndian(slot, _writes + 1);
        BinaryPrimitives.WriteInt64BigEndian(slot[sizeof(long)..], end.Value);
        BinaryPrimitives.WriteUInt32BigEndian(slot[^sizeof(uint)..], Crc32C.Compute(slot[..^sizeof(uint)]));
        _file ??= new SharedFile(_files, _path) { Mode = LogFileMode.OpenOrCreate };
        var file = _file.Acquire();
        try
        {
            file.Write(slot, (_writes + 1) % 2 * SlotBytes);
            _writes++;
            End = end;
            if (flushes) file.Flush();
            if (flushes && _writes == 1) _files.FlushDirectory(Path.GetDirectoryName(_path)!); // The file is new.
        }
        finally
        {
            _file.Release();
        }
    }
}
