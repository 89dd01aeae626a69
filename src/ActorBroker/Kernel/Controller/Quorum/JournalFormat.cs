using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Controller.Quorum;

/// <summary>Detects a journal of a later release without changing any file, which opening a <see cref="VoterStore"/> would do.</summary>
internal static class JournalFormat
{
    /// <summary>Decodes the parts of the journal that are intact. Corruption is left to the voter, which can repair it.</summary>
    /// <returns>The voters that those parts name, or null.</returns>
    /// <exception cref="LogStorageException">This release can't decode the journal.</exception>
    /// <exception cref="IOException">A file can't be read.</exception>
    public static VoterSet? Check(ILogFileSystem files, string folder)
    {
        try
        {
            var content = OldVoterFiles.ReadSnapshot(files, folder) ?? VoterFile.Snapshot(files, folder).Read();
            var snapshot = content is null ? null : VoterStore.ReadSnapshot(content);
            var entries = ReadEntries(files, Path.Combine(folder, VoterStore.Entries.ToString()), snapshot?.End ?? Offset.Zero);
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

    private static List<QuorumEntry> ReadEntries(ILogFileSystem files, string log, Offset from)
    {
        List<QuorumEntry> entries = [];
        foreach (var path in EntryBatch.SegmentsIn(files, log))
            foreach (var batch in SegmentDump.Batches(files, path, SegmentDump.FramesBeside(files, path)))
                if (batch.IsValid && batch.Header.BaseOffset >= from && EntryBatch.HasValidCrc(batch.Bytes))
                    entries.Add(EntryBatch.Read(batch.Bytes, out _));
        return entries;
    }
}
