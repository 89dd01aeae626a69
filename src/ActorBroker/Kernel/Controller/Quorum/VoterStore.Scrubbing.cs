using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Controller.Quorum;

/// <summary>A running voter never reads its files, so corruption could build up on all voters until their next start. It has the whole
/// journal in memory, and repairs the files from there.</summary>
internal sealed partial class VoterStore
{
    /// <summary>Verifies the files, and rewrites those that are corrupt or missing.</summary>
    /// <param name="voter">The voter, whose effects have all been stored.</param>
    /// <returns>The names of the files that were corrupt.</returns>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public List<string> Scrub(QuorumVoter voter)
    {
        List<string> corrupt = [];
        Check(StateFile, new VoterEffect.SaveMeta(voter.Meta));
        if (voter.Snapshot is { } snapshot) Check(SnapshotFile, new VoterEffect.SaveSnapshot(snapshot));
        using (var scrub = new LogScrub(_log, new(_log.LogStartOffset, _log.LogEndOffset)))
            while (!scrub.IsDone)
                scrub.Continue();
        if (_log.Damage.Ranges.IsEmpty) return corrupt;

        var entries = voter.Entries;
        var first = voter.Tail.End + -entries.Length;
        LocalRepair.Run(_log, needed => needed.From < first ? [] : Placed(entries[(int)(needed.From - first)], needed.From), _nowMs());
        if (_log.Damage.Ranges is [var rest, ..])
            throw new LogStorageException(LogStorageFailure.Corrupt, _log.Directory, $"Journal offsets {rest} are still corrupt.");
        corrupt.Add(Entries.ToString());
        return corrupt;

        void Check(string file, VoterEffect save)
        {
            var path = Path.Combine(_folder, file);
            var looksIntact = _files.FileExists(path) && Content(WholeFile.ReadUnlessCorrupt(_files, path)) is not null;
            if (looksIntact && !_unsaved.Contains(file)) return;
            Run(save);
            corrupt.Add(file);
        }
    }

    private byte[] Placed(QuorumEntry entry, Offset offset)
    {
        var batch = Batch(entry.Write, _nowMs());
        RecordBatchHeader.TryRead(batch, out var header);
        (header with { BaseOffset = offset, LeaderEpoch = entry.Epoch }).Write(batch);
        return batch;
    }
}
