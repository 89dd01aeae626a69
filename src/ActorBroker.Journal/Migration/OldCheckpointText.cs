using System.Globalization;
using System.Runtime.InteropServices;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Journal.Migration.SmallFiles;

namespace ActorBroker.Journal.Migration;

/// <summary>Kafka's checkpoint files, which earlier releases wrote: a line with the version 0, one with the number of entries, and a line
/// for each entry.</summary>
internal static class OldCheckpointText
{
    /// <summary>The last entry of a file of offsets, from format 7 on. No topic can have this name.</summary>
    private static readonly TopicPartition Checksum = new("#crc32c", 0);

    /// <returns>The words of each entry, or null if the file is missing or corrupt.</returns>
    public static List<string[]>? Read(ILogFileSystem files, string path)
    {
        if (TextOf(files, path).Split('\n') is not ["0", var count, .. var lines, ""] || NumberOf(count) != lines.Length) return null;
        return [.. lines.Select(line => line.Split(' '))];
    }

    public static void Write(ILogFileSystem files, string path, IReadOnlyList<string> lines) =>
        WriteText(files, path, string.Join('\n', ["0", lines.Count.ToString(CultureInfo.InvariantCulture), .. lines, ""]));

    /// <summary>Reads a file with the lines <c>topic partition offset</c>.</summary>
    /// <returns>Null if the file is missing or corrupt.</returns>
    public static Dictionary<TopicPartition, Offset>? ReadOffsets(ILogFileSystem files, string path)
    {
        if (Read(files, path) is not { } lines) return null;
        List<KeyValuePair<TopicPartition, Offset>> entries = [];
        foreach (var words in lines)
        {
            if (words is not [[_, ..] topic, var index, var offset]) return null;
            if (NumberOf(index) is not ({ } partition and <= int.MaxValue) || NumberOf(offset) is not { } value) return null;
            entries.Add(new(new(topic, (int)partition), new(value)));
        }
        if (entries is [.. var others, var last] && last.Key == Checksum)
        {
            if (last.Value != ChecksumOf(others)) return null;
            entries = others;
        }
        return entries.DistinctBy(entry => entry.Key).ToDictionary();
    }

    /// <summary>Returns whether a file of offsets has a checksum, which <see cref="ReadOffsets"/> verifies.</summary>
    public static bool HasChecksum(ILogFileSystem files, string path) =>
        Read(files, path) is [.., [var topic, ..]] && topic == Checksum.Topic;

    public static void WriteOffsets(ILogFileSystem files, string path, IEnumerable<KeyValuePair<TopicPartition, Offset>> offsets)
    {
        var entries = offsets.ToList();
        if (entries.Count > 0) entries.Add(new(Checksum, ChecksumOf(entries)));
        Write(files, path, entries.ConvertAll(entry =>
            string.Create(CultureInfo.InvariantCulture, $"{entry.Key.Topic} {entry.Key.Partition} {entry.Value.Value}")));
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
}
