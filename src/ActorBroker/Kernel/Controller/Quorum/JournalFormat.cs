using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Controller.Quorum;

/// <summary>Detects a journal of a later release without changing any file, which opening a <see cref="VoterStore"/> would do.</summary>
internal static class JournalFormat
{
    /// <summary>Decodes the parts of the journal that have a valid CRC. Corruption is left to the voter, which can repair it.</summary>
    /// <returns>The voters that those parts name, or null.</returns>
    /// <exception cref="LogStorageException">This release can't decode the journal.</exception>
    /// <exception cref="IOException">A file can't be read.</exception>
    public static VoterSet? Check(ILogFileSystem files, string folder)
    {
        try
        {
            var snapshot = ReadSnapshot(files, Path.Combine(folder, VoterStore.SnapshotFile));
            var log = Path.Combine(folder, VoterStore.Entries.ToString());
            var entries = files.DirectoryExists(log) ? ReadEntries(files, log, snapshot?.End ?? Offset.Zero) : [];
            JournalContent.Read(snapshot, entries);
            return entries.FindLast(entry => entry.Voters is not null)?.Voters ?? snapshot?.Voters;
        }
        catch (WireException e)
        {
            throw new LogStorageException(
                LogStorageFailure.Directory, folder,
                $"{folder} was written by a later release, so the data directories were left unchanged. {e.Message} Start that release, "
                + "or a later one.", e);
        }
    }

    private static QuorumSnapshot? ReadSnapshot(ILogFileSystem files, string path)
    {
        if (!files.FileExists(path) || VoterStore.Content(WholeFile.Read(files, path)) is not { } content) return null;
        var wire = new WireReader(content);
        return QuorumSnapshot.Read(ref wire);
    }

    private static List<QuorumEntry> ReadEntries(ILogFileSystem files, string folder, Offset from)
    {
        List<QuorumEntry> entries = [];
        foreach (var name in files.FileNames(folder).Where(name => name.EndsWith(SegmentName.Log, StringComparison.Ordinal))
            .Order(StringComparer.Ordinal))
        {
            foreach (var batch in new RecordBatches(WholeFile.Read(files, Path.Combine(folder, name))))
            {
                if (batch.Header.BaseOffset < from || VoterStore.Content(batch.Bytes) is not { } content) continue;
                var wire = new WireReader(content);
                entries.Add(QuorumEntry.Read(ref wire));
            }
        }
        return entries;
    }
}
