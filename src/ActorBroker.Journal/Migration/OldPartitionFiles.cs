using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Journal.Migration.SmallFiles;

namespace ActorBroker.Journal.Migration;

/// <summary>The names of the files that earlier releases kept in a partition's folder, and the formats of the smallest ones.</summary>
internal static class OldPartitionFiles
{
    public const string OffsetIndex = ".index";
    public const string TimeIndex = ".timeindex";
    public const string TransactionIndex = ".txnindex";
    public const string Snapshot = ".snapshot";

    /// <summary>An empty file, which says that the transaction indexes are wrong from the segment with this offset on.</summary>
    public const string Reindexing = ".reindexing";

    private const string Forwarded = "forwarded";
    private const string Metadata = "partition.metadata";
    public const string FlushedOffset = "flushed-offset";
    private const string CompleteMark = "copy-complete";
    private const string IdKey = "topic_id: ";
    private const string ChecksumKey = "crc32c: ";

    /// <summary>Returns whether only an earlier release writes a file of this name.</summary>
    public static bool IsOld(string name) => SegmentName.TryParse(name, out _, out var suffix)
        ? suffix is OffsetIndex or TimeIndex or TransactionIndex or Snapshot or Reindexing
        : name is Forwarded or FlushedOffset || Array.Exists(
            [Metadata, OldEpochFile.Name, CompleteMark], start => name.StartsWith(start, StringComparison.Ordinal));

    /// <summary>Returns whether a folder has a log of either format.</summary>
    public static bool HasLog(ILogFileSystem files, string folder) =>
        files.List(folder).Any(file => DirectoryOwnership.IsOfLog(file) || (!file.IsDirectory && IsOld(file.Name)));

    /// <summary>Returns the offsets in the names with a suffix and no serial number, in ascending order.</summary>
    public static List<Offset> OffsetsOf(ILogFileSystem files, string folder, string suffix)
    {
        List<Offset> offsets = [];
        foreach (var name in files.FileNames(folder))
            if (SegmentName.TryParse(name, out var offset, out _) && name == SegmentName.Of(offset, suffix))
                offsets.Add(offset);
        offsets.Sort();
        return offsets;
    }

    /// <summary>The caller flushes the folder.</summary>
    public static void Delete(ILogFileSystem files, string folder)
    {
        foreach (var name in files.FileNames(folder).Where(IsOld).ToList()) files.DeleteFile(Path.Combine(folder, name));
    }

    /// <summary>Reads <c>partition.metadata</c>. Kafka writes it too, without a checksum.</summary>
    /// <returns><see cref="TopicId.None"/> if the file is missing or corrupt.</returns>
    public static TopicId ReadTopicId(ILogFileSystem files, string folder)
    {
        var lines = TextOf(files, Path.Combine(folder, Metadata)).Split('\n');
        var checksum = Array.Find(lines, line => line.StartsWith(ChecksumKey, StringComparison.Ordinal));
        foreach (var line in lines)
            if (line.StartsWith(IdKey, StringComparison.Ordinal) && TopicId.TryParse(line.AsSpan(IdKey.Length), out var id))
                return checksum is null || checksum == ChecksumLineOf(id) ? id : TopicId.None;
        return TopicId.None;
    }

    public static void WriteTopicId(ILogFileSystem files, string folder, TopicId id)
    {
        if (!id.IsNone) WriteText(files, Path.Combine(folder, Metadata), $"version: 0\n{IdKey}{id}\n{ChecksumLineOf(id)}\n");
    }

    /// <summary>Reads <c>flushed-offset</c>. Each of its two slots has the number of writes, an offset, and a CRC-32C of both.</summary>
    /// <returns>0 if the file is missing or corrupt.</returns>
    public static Offset ReadFlushedEnd(ILogFileSystem files, string folder, string name = FlushedOffset)
    {
        const int CrcAt = 2 * sizeof(long);
        return BytesOf(files, Path.Combine(folder, name)).Chunk(CrcAt + sizeof(uint))
            .Where(slot => slot.Length == CrcAt + sizeof(uint)
                && Crc32C.Compute(slot.AsSpan(0, CrcAt)) == BinaryPrimitives.ReadUInt32BigEndian(slot.AsSpan(CrcAt)))
            .OrderBy(slot => BinaryPrimitives.ReadInt64BigEndian(slot))
            .Select(slot => new Offset(BinaryPrimitives.ReadInt64BigEndian(slot.AsSpan(sizeof(long)))))
            .LastOrDefault();
    }

    /// <summary>Returns the partition whose complete copy a <c>-future</c> folder is, or null.</summary>
    public static TopicPartition? ReadCompleteMark(ILogFileSystem files, string folder) =>
        PartitionFolderName.TryParse(TextOf(files, Path.Combine(folder, CompleteMark)), out var partition) ? partition : null;

    public static void WriteCompleteMark(ILogFileSystem files, string folder, TopicPartition partition) =>
        WriteText(files, Path.Combine(folder, CompleteMark), partition.ToString());

    /// <summary>Reads the progress of a local store, which is the only record of a batch.</summary>
    /// <returns>Null if the file is missing or corrupt.</returns>
    public static byte[]? ReadForwarded(ILogFileSystem files, string folder)
    {
        var bytes = BytesOf(files, Path.Combine(folder, Forwarded));
        if (!RecordBatchValidator.CheckStored(bytes, out _).IsNone) return null;
        using var batch = RecordBatchReader.Open(bytes, int.MaxValue);
        foreach (var record in batch) return record.Value.ToArray();
        return null;
    }

    public static void WriteForwarded(ILogFileSystem files, string folder, byte[] progress)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(0, OptionalBytes.Null, progress);
        WriteBytes(files, Path.Combine(folder, Forwarded), batch.Build());
    }

    private static string ChecksumLineOf(TopicId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{ChecksumKey}{Crc32C.Compute(Encoding.UTF8.GetBytes(id.ToString())):x8}");
}
