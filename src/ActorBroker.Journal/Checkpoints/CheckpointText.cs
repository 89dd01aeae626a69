using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Checkpoints;

/// <summary>
/// Kafka's checkpoint files: a line with the version 0, one with the number of entries, and a line for each entry.
/// </summary>
internal static class CheckpointText
{
    private const int UsualLineBytes = 32;

    /// <summary>Parses the parts of one entry's line.</summary>
    public delegate bool ParseEntry<T>(string[] parts, out T entry);

    /// <summary>Writes one entry's line, with its newline.</summary>
    /// <returns>False if the line needs more room.</returns>
    public delegate bool FormatEntry<in T>(T entry, Span<byte> line, out int lengthBytes);

    /// <summary>Replaces the file as a whole. The text is built in a pooled buffer, because a new buffer for thousands of partitions is a
    /// large object, and a few of those cause a collection of the whole heap.</summary>
    /// <param name="durable">The method flushes the file and the folder before it returns.</param>
    public static void Write<T>(ILogFileSystem files, string path, int count, IEnumerable<T> entries, FormatEntry<T> format, bool durable)
    {
        var text = ArrayPool<byte>.Shared.Rent(UsualLineBytes * (count + 1));
        try
        {
            Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"0\n{count}\n", out var length);
            foreach (var entry in entries)
            {
                int added;
                while (!format(entry, text.AsSpan(length), out added)) text = Doubled(text);
                length += added;
            }
            WholeFile.Write(files, path, text.AsSpan(0, length), durable);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(text);
        }
    }

    /// <returns>Null if the file is damaged, and an empty list if there is no file.</returns>
    public static List<T>? Read<T>(ILogFileSystem files, string path, ParseEntry<T> parse)
    {
        if (!files.FileExists(path)) return [];
        var lines = Encoding.UTF8.GetString(WholeFile.ReadUnlessCorrupt(files, path)).Split('\n');
        // The last line ends with a newline too, so the last piece of the split is empty.
        if (lines.Length < 3 || lines[0] != "0" || lines[^1].Length != 0) return null;
        if (!TryNumber(lines[1], out var count) || count != lines.Length - 3) return null;
        var entries = new List<T>((int)count);
        for (var i = 2; i < lines.Length - 1; i++)
        {
            if (!parse(lines[i].Split(' '), out var entry)) return null;
            entries.Add(entry);
        }
        return entries;
    }

    public static bool TryNumber(string text, out long number) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number);

    private static byte[] Doubled(byte[] text)
    {
        var larger = ArrayPool<byte>.Shared.Rent(2 * text.Length);
        text.CopyTo(larger, 0);
        ArrayPool<byte>.Shared.Return(text);
        return larger;
    }
}
