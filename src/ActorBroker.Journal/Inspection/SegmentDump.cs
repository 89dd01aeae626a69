using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Inspection;

/// <summary>Reads single files of a partition without changing them, for the command that prints their content.</summary>
internal static class SegmentDump
{
    /// <summary>The batches of a <c>.log</c>. Without a frame, only a batch's own CRC can be checked, and bytes that are not a batch hide
    /// those that follow.</summary>
    public static IEnumerable<DumpedBatch> Batches(ILogFileSystem files, string path, IEnumerable<Frame>? frames = null)
    {
        using var file = files.Open(path, LogFileMode.ReadExisting);
        var position = 0L;
        foreach (var frame in frames ?? [])
        {
            foreach (var unframed in Scan(file, position, frame.Start, mayBeValid: true)) yield return unframed;
            using var walk = new BatchWalk(file, new(frame), LeaderEpochs.Empty);
            for (var isFound = true; isFound;)
            {
                isFound = walk.MoveNext();
                foreach (var corrupt in Scan(file, walk.Position - walk.SkippedBytes, walk.Position, mayBeValid: false))
                    yield return corrupt;
                if (isFound) yield return new(walk.Position, walk.Header, walk.Bytes.ToArray(), IsValid: true);
            }
            position = frame.End;
        }
        foreach (var unframed in Scan(file, position, long.MaxValue, mayBeValid: true)) yield return unframed;
    }

    /// <summary>The intact frames of a <c>.log</c>, if it is in its partition's folder.</summary>
    public static IEnumerable<Frame> FramesBeside(ILogFileSystem files, string path)
    {
        var frames = Path.ChangeExtension(path, SegmentName.Frames);
        return files.FileExists(frames) && TryPlace(files, path) is not null ? Frames(files, frames).OfType<Frame>() : [];
    }

    /// <summary>The frames of a <c>.frames</c> file, with null for each corrupt one.</summary>
    public static IEnumerable<Frame?> Frames(ILogFileSystem files, string path)
    {
        var (place, id) = Locate(files, path);
        var salt = LogSegment.SaltOf(place, id);
        return WholeFile.Read(files, path).Chunk(Frame.EntryBytes).Skip(1).Select((entry, index) =>
            Envelope.TryOpen(entry, EnvelopeKind.Frame, Envelope.Salt(salt, index), out var content)
                ? Frame.Read(content, id.BaseOffset)
                : (Frame?)null);
    }

    /// <summary>The offsets of a frame whose batches in the segment don't match it.</summary>
    public static IEnumerable<OffsetRange> Mismatches(ILogFile segment, Frame frame)
    {
        using var walk = new BatchWalk(segment, new(frame), LeaderEpochs.Empty);
        for (var isFound = true; isFound;)
        {
            isFound = walk.MoveNext();
            if (!walk.Gap.IsEmpty) yield return walk.Gap;
        }
    }

    /// <summary>The entries of an <c>.aborts</c> file, with null for each corrupt one.</summary>
    public static IEnumerable<Abort?> Aborts(ILogFileSystem files, string path)
    {
        var (place, id) = Locate(files, path);
        var salt = LogSegment.SaltOf(place, id);
        return WholeFile.Read(files, path).Chunk(AbortFile.EntryBytes).Select((entry, index) =>
            Envelope.TryOpen(entry, EnvelopeKind.AbortedTransaction, Envelope.Salt(salt, index), out var content)
                ? Abort.Read(content)
                : (Abort?)null);
    }

    /// <returns>Null if the file is corrupt.</returns>
    public static ProducerSnapshotEntry[]? Producers(ILogFileSystem files, string path)
    {
        var (place, id) = Locate(files, path);
        return ProducerSnapshot.Read(place, id.BaseOffset);
    }

    /// <summary>Reads one copy of a manifest.</summary>
    /// <returns>Null if the file is corrupt.</returns>
    public static Manifest? Manifest(ILogFileSystem files, string path) =>
        Envelope.Read(files, path, EnvelopeKind.Manifest, PlaceOf(files, path).Salt) is { } content
            ? Recovery.Manifest.Read(content.AsSpan(TwinFile.RevisionBytes))
            : null;

    private static (LogPlace Place, SegmentId Id) Locate(ILogFileSystem files, string path) =>
        SegmentName.TryParseId(Path.GetFileName(path), out var id, out _)
            ? (PlaceOf(files, path), id)
            : throw new ArgumentException($"{path} is not named after an offset. Expected 20 digits and a file extension.");

    private static IEnumerable<DumpedBatch> Scan(ILogFile file, long position, long end, bool mayBeValid)
    {
        if (position < end) end = Math.Min(end, file.LengthBytes);
        while (position < end)
        {
            var start = new byte[RecordBatchHeader.SizeBytes];
            var read = file.Read(start, position);
            if (!RecordBatchHeader.TryRead(start.AsSpan(0, read), out var header) || !header.Fits(end - position))
            {
                yield return new(position, default, [], IsValid: false);
                yield break;
            }
            var bytes = new byte[header.TotalBytes];
            file.Read(bytes, position);
            yield return new(position, header, bytes, mayBeValid && header.Crc == RecordBatchHeader.ComputeCrc(bytes));
            position += header.TotalBytes;
        }
    }

    private static LogPlace PlaceOf(ILogFileSystem files, string path) => TryPlace(files, path)
        ?? throw new ArgumentException($"{path} can't be verified outside its partition's directory. Put it in a directory named TOPIC-N.");

    /// <summary>The checksums depend on the partition, which only the folder's name tells.</summary>
    private static LogPlace? TryPlace(ILogFileSystem files, string path)
    {
        var folder = Path.GetDirectoryName(Path.IsPathRooted(path) ? path : Path.GetFullPath(path)) ?? "";
        var name = Path.GetFileName(folder);
        return PartitionFolderName.TryParse(name, out var partition) || PartitionFolderName.TryParseRemoved(name, out partition)
            ? new(files, folder, partition, TopicId.None)
            : null;
    }
}

/// <summary>A batch in a <c>.log</c> file.</summary>
/// <param name="Bytes">The whole batch; empty if the bytes are not a batch.</param>
/// <param name="IsValid">The length and the CRC are right, and the batch matches its frame if it has one.</param>
internal sealed record DumpedBatch(long Position, RecordBatchHeader Header, byte[] Bytes, bool IsValid);
