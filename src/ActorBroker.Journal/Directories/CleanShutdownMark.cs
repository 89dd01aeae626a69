using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>The file <c>.kafka_cleanshutdown</c> says that the broker has closed every log of the directory cleanly. The next start deletes
/// the file at once, so that it is missing after a crash.</summary>
internal static class CleanShutdownMark
{
    public const string FileName = ".kafka_cleanshutdown";

    /// <returns>The broker's epoch when it stopped, or -1 if the file has none. Null means that there is no file.</returns>
    public static long? ReadAndDelete(ILogFileSystem files, string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!files.FileExists(path)) return null;
        var epoch = EpochIn(WholeFile.ReadUnlessCorrupt(files, path));
        files.DeleteFile(path);
        files.FlushDirectory(directory);
        return epoch;
    }

    private static long EpochIn(byte[] text)
    {
        try
        {
            using var mark = JsonDocument.Parse(text);
            return mark.RootElement.TryGetProperty("brokerEpoch", out var epoch) && epoch.TryGetInt64(out var value) ? value : -1;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return -1; // Older versions of Kafka leave the file empty.
        }
    }

    public static void Write(ILogFileSystem files, string directory, long brokerEpoch) => WholeFile.Write(
        files,
        Path.Combine(directory, FileName),
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $$"""{"version":0,"brokerEpoch":{{brokerEpoch}}}""")),
        durable: true);
}
