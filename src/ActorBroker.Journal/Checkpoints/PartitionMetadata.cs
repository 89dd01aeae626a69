using System.Globalization;
using System.Text;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Checkpoints;

/// <summary>Reads and writes <c>partition.metadata</c>, which has the id of the topic that a partition's folder belongs to.</summary>
/// <remarks>A wrong id would make the folder look like that of a deleted topic, so the file has a checksum. Files written by Kafka
/// have none.</remarks>
internal static class PartitionMetadata
{
    public const string FileName = "partition.metadata";
    private const string IdKey = "topic_id: ";
    private const string ChecksumKey = "crc32c: ";

    /// <returns><see cref="TopicId.None"/> if the file is missing or damaged.</returns>
    public static TopicId Read(ILogFileSystem files, string directory) => Read(files, directory, out _);

    /// <summary>Writes the topic's id if the folder has no id yet, or none with a checksum.</summary>
    /// <exception cref="LogStorageException">The folder has the id of another topic.</exception>
    public static void Claim(ILogFileSystem files, string directory, TopicId id, ILogger logger)
    {
        var found = Read(files, directory, out var hasChecksum);
        if (id.IsNone || (found == id && hasChecksum)) return;
        CheckOwner(directory, found, id);
        var path = Path.Combine(directory, FileName);
        if (found.IsNone && files.FileExists(path)) Log.CheckpointDamaged(logger, path, "using the topic ID from the cluster metadata");
        try
        {
            // After an upgrade, flushing thousands of these files would delay the start. A lost file is written again.
            var text = Encoding.UTF8.GetBytes($"version: 0\n{IdKey}{id}\n{ChecksumLineOf(id)}\n");
            WholeFile.Write(files, path, text, durable: found.IsNone);
        }
        catch (IOException e) when (found == id && LogStorageException.IsFull(e))
        {
            // The log must open on a full disk. The next start adds the checksum.
        }
    }

    /// <exception cref="LogStorageException">The directory belongs to another topic.</exception>
    public static void CheckOwner(ILogFileSystem files, string directory, TopicId id) => CheckOwner(directory, Read(files, directory), id);

    private static void CheckOwner(string directory, TopicId found, TopicId id)
    {
        if (!found.IsNone && found != id)
            throw new LogStorageException(LogStorageFailure.Directory, directory,
                $"{directory} belongs to a different topic with the same name (topic ID {found}, expected {id}). Move the directory "
                + "elsewhere if its records are not needed.");
    }

    private static TopicId Read(ILogFileSystem files, string directory, out bool hasChecksum)
    {
        var path = Path.Combine(directory, FileName);
        var lines = files.FileExists(path) ? Encoding.UTF8.GetString(WholeFile.ReadUnlessCorrupt(files, path)).Split('\n') : [];
        var checksum = Array.Find(lines, line => line.StartsWith(ChecksumKey, StringComparison.Ordinal));
        hasChecksum = checksum is not null;
        foreach (var line in lines)
            if (line.StartsWith(IdKey, StringComparison.Ordinal) && TopicId.TryParse(line.AsSpan(IdKey.Length), out var id))
                return checksum is null || checksum == ChecksumLineOf(id) ? id : TopicId.None;
        return TopicId.None;
    }

    private static string ChecksumLineOf(TopicId id) =>
        string.Create(CultureInfo.InvariantCulture, $"{ChecksumKey}{Crc32C.Compute(Encoding.UTF8.GetBytes(id.ToString())):x8}");
}
