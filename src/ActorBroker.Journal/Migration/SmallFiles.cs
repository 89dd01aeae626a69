using System.Globalization;
using System.Text;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Migration;

/// <summary>Reads and writes the small files of a conversion.</summary>
internal static class SmallFiles
{
    public static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <returns>No bytes if the file is missing or unreadable.</returns>
    public static byte[] BytesOf(ILogFileSystem files, string path) =>
        files.FileExists(path) ? WholeFile.ReadUnlessCorrupt(files, path) : [];

    public static string TextOf(ILogFileSystem files, string path) => Encoding.UTF8.GetString(BytesOf(files, path));

    /// <summary>Flushes the file, but not its folder. A conversion that is interrupted writes the file again.</summary>
    public static void WriteBytes(ILogFileSystem files, string path, ReadOnlySpan<byte> bytes)
    {
        using var file = files.Open(path, LogFileMode.CreateEmpty);
        if (bytes.IsEmpty) return;
        file.Write(bytes, 0);
        file.Flush();
    }

    public static void Flush(ILogFileSystem files, string path)
    {
        using var file = files.Open(path, LogFileMode.OpenExisting);
        file.Flush();
    }

    public static void WriteText(ILogFileSystem files, string path, string text) => WriteBytes(files, path, Encoding.UTF8.GetBytes(text));
}
