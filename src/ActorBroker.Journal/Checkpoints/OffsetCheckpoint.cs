using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Unicode;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Checkpoints;

/// <summary>A file of a data directory with one offset for each partition: <c>topic partition offset</c>.</summary>
/// <remarks>A wrong digit would make records look committed, flushed or compacted. So the last entry is a checksum of the others. Kafka
/// treats that entry as an unknown partition, and does not write one.</remarks>
internal sealed class OffsetCheckpoint(ILogFileSystem files, string path)
{
    /// <summary>This file has the recovery points. All records below such a point are flushed, and recovery reads the others.</summary>
    public const string RecoveryPoint = "recovery-point-offset-checkpoint";

    /// <summary>This file has the high watermarks.</summary>
    public const string Replication = "replication-offset-checkpoint";

    /// <summary>This file has the log starts that are not a segment's first offset.</summary>
    public const string LogStart = "log-start-offset-checkpoint";

    /// <summary>This file has the ends of the last compactions, where the next ones start.</summary>
    public const string Cleaner = "cleaner-offset-checkpoint";

    /// <summary>Logs may lack tombstones and markers below these offsets. Kafka does not have this file.</summary>
    public const string Removed = "removed-tombstones-offset-checkpoint";

    /// <summary>No topic can have this name.</summary>
    private static readonly TopicPartition Checksum = new("#crc32c", 0);

    public string Path => path;

    public void Write(IReadOnlyCollection<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        KeyValuePair<TopicPartition, Offset>[] checksum = offsets.Count == 0 ? [] : [new(Checksum, ChecksumOf(offsets))];
        CheckpointText.Write(files, path, offsets.Count + checksum.Length, offsets.Concat(checksum), TryFormat, durable: true);
    }

    /// <param name="isDamaged">The file exists but is corrupt, and no offsets are returned.</param>
    public Dictionary<TopicPartition, Offset> Read(out bool isDamaged)
    {
        var entries = CheckpointText.Read<KeyValuePair<TopicPartition, Offset>>(files, path, TryParse);
        if (entries is [.., var last] && last.Key == Checksum)
        {
            entries.RemoveAt(entries.Count - 1);
            if (last.Value != ChecksumOf(entries)) entries = null;
        }
        isDamaged = entries is null;
        var offsets = new Dictionary<TopicPartition, Offset>();
        foreach (var (partition, offset) in entries ?? []) offsets[partition] = offset;
        return offsets;
    }

    private static Offset ChecksumOf(IEnumerable<KeyValuePair<TopicPartition, Offset>> entries)
    {
        var crc = 0u;
        foreach (var (partition, offset) in entries)
        {
            crc = Crc32C.Append(crc, MemoryMarshal.AsBytes(partition.Topic.AsSpan()));
            crc = Crc32C.Append(crc, MemoryMarshal.AsBytes([partition.Partition, offset.Value]));
        }
        return new(crc);
    }

    private static bool TryFormat(KeyValuePair<TopicPartition, Offset> entry, Span<byte> line, out int lengthBytes) => Utf8.TryWrite(
        line, CultureInfo.InvariantCulture, $"{entry.Key.Topic} {entry.Key.Partition} {entry.Value.Value}\n", out lengthBytes);

    private static bool TryParse(string[] parts, out KeyValuePair<TopicPartition, Offset> entry)
    {
        entry = default;
        if (parts.Length != 3 || parts[0].Length == 0) return false;
        if (!CheckpointText.TryNumber(parts[1], out var partition) || partition > int.MaxValue) return false;
        if (!CheckpointText.TryNumber(parts[2], out var offset)) return false;
        entry = new(new TopicPartition(parts[0], (int)partition), new Offset(offset));
        return true;
    }
}
