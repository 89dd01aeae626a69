using System.Globalization;
using System.Text;
using ActorBroker.Journal.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>The file <c>generation</c> of a data directory, with a number that the broker raises before each registration. A directory
/// that was restored from an older copy has a lower number than the controller has recorded.</summary>
internal static class DirectoryGeneration
{
    public const string FileName = "generation";

    /// <returns>Null if the file is missing or corrupt.</returns>
    public static long? Read(ILogFileSystem files, string directory)
    {
        var path = Path.Combine(directory, FileName);
        if (!files.FileExists(path)) return null;
        var lines = Encoding.UTF8.GetString(WholeFile.ReadUnlessCorrupt(files, path)).Split('\n');
        if (lines is not [var number, var copy, ""] || number != copy) return null;
        return long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var generation) ? generation : null;
    }

    /// <summary>Writes the number twice, so that a flipped bit does not look like a rollback.</summary>
    public static void Write(ILogFileSystem files, string directory, long generation) => WholeFile.Write(
        files, Path.Combine(directory, FileName),
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{generation}\n{generation}\n")), durable: true);
}
