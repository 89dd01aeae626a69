using System.Globalization;
using System.Text;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Files;

namespace ActorBroker.Journal.Directories;

/// <summary>The file <c>meta.properties</c>, a readable label with a data directory's identity. The broker relies on it only if the
/// directory has no intact superblock.</summary>
internal static class MetaProperties
{
    public const string FileName = "meta.properties";

    /// <summary>Earlier releases and Kafka reject this version. If an operator lowers it, the comment still makes 0.2.0 reject the
    /// directory, as one of Kafka's.</summary>
    private const string Start = "# Don't edit this file. To start an earlier release, run 'actorbroker log downgrade'.\nversion=2\n";

    private const string OldStart = "#\nversion=1\n";

    /// <summary>Returns whether Kafka has written the directory's file. The keys are the same, but Kafka's file has version 0, a comment
    /// with the date, or another order.</summary>
    public static bool IsOfKafka(ILogFileSystem files, string directory)
    {
        var lines = LinesOf(files, directory) ?? [];
        return lines.Contains("version=0") || (lines.Contains("version=1") && lines.First(line => line is not ("" or "#")) != "version=1");
    }

    /// <returns>Null if there is no such file.</returns>
    /// <exception cref="LogStorageException">The file is corrupt.</exception>
    public static DirectoryIdentity? Read(ILogFileSystem files, string directory)
    {
        if (LinesOf(files, directory) is not { } lines) return null;
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in lines)
        {
            var equals = line.IndexOf('=', StringComparison.Ordinal);
            if (equals > 0 && line[0] is not ('#' or '!')) values[line[..equals].TrimEnd()] = line[(equals + 1)..].TrimStart();
        }
        if (values.GetValueOrDefault("version") is not ("1" or "2")
            || !int.TryParse(values.GetValueOrDefault("node.id"), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            || values.GetValueOrDefault("cluster.id") is not { } cluster)
            throw new LogStorageException(LogStorageFailure.Directory, PathIn(directory),
                $"{PathIn(directory)} is corrupt: it must contain version, cluster.id and node.id. Restore it from another data directory "
                + "on this broker, or correct it.");
        _ = TopicId.TryParse(values.GetValueOrDefault("directory.id"), out var directoryId);
        return new(cluster, new BrokerId(id), directoryId);
    }

    /// <summary>Returns whether the file has the version of a directory with a superblock.</summary>
    public static bool IsCurrent(ILogFileSystem files, string directory) => LinesOf(files, directory)?.Contains("version=2") == true;

    /// <summary>Replaces the file, unless it has exactly this content.</summary>
    /// <param name="isOld">Writes the version of earlier releases.</param>
    public static void Write(ILogFileSystem files, string directory, DirectoryIdentity identity, bool isOld = false)
    {
        var start = isOld ? OldStart : Start;
        var bytes = Encoding.UTF8.GetBytes(
            $"{start}cluster.id={identity.ClusterId}\nnode.id={identity.Broker}\ndirectory.id={identity.DirectoryId}\n");
        if (!BytesOf(files, directory).AsSpan().SequenceEqual(bytes)) WholeFile.Write(files, PathIn(directory), bytes, durable: true);
    }

    public static string PathIn(string directory) => Path.Combine(directory, FileName);

    private static byte[] BytesOf(ILogFileSystem files, string directory) =>
        files.FileExists(PathIn(directory)) ? WholeFile.ReadUnlessCorrupt(files, PathIn(directory)) : [];

    /// <summary>Operators may write this file with an editor.</summary>
    private static string[]? LinesOf(ILogFileSystem files, string directory)
    {
        var path = PathIn(directory);
        try
        {
            return files.FileExists(path)
                ? TextInput.Decode(WholeFile.Read(files, path), path).Split('\n', StringSplitOptions.TrimEntries)
                : null;
        }
        catch (InvalidTextException e)
        {
            throw new LogStorageException(LogStorageFailure.Directory, path, e.Message);
        }
    }
}
