using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controller.Quorum;

/// <summary>The files of a voter: its state and the newest snapshot, each a <see cref="VoterFile"/>, and a partition's log with an
/// <see cref="EntryBatch"/> for each entry. One caller at a time; all calls may block.</summary>
internal sealed class VoterStore : IDisposable
{
    private const int MaxReadBytes = 1 << 20;

    public static readonly TopicPartition Entries = new("entries", 0);
    private static readonly DirectoryOwner Owner = new("actorbroker.quorum", new BrokerId(0), new TopicId(1)) { IsNested = true };

    private static readonly LogConfig Config = new()
    {
        SegmentBytes = 64 << 20,
        SegmentMs = long.MaxValue,
        CleanupDelete = false,
        FileDeleteDelayMs = 0,
        FlushesMark = true,
    };

    private readonly LogDirectory _directory;
    private readonly PartitionLog _log;
    private readonly VoterFile _state;
    private readonly VoterFile _snapshot;
    private readonly Func<long> _nowMs;
    private readonly ILogger _logger;
    private bool _isFlushed = true;

    private VoterStore(ILogFileSystem files, LogDirectory directory, Func<long> nowMs, ILogger logger, bool hasPeers)
    {
        _directory = directory;
        _log = directory.OpenLog(Entries, TopicId.None, Config with { IsReplicated = hasPeers }, nowMs());
        _state = VoterFile.State(files, directory.Path);
        _snapshot = VoterFile.Snapshot(files, directory.Path);
        _nowMs = nowMs;
        _logger = logger;
    }

    /// <summary>The flushed end of the log, or null before the first flush. Until then, entries may be only in the page cache, left by a
    /// process that crashed or whose flush failed.</summary>
    public Offset? DurableEnd { get; private set; }

    /// <param name="hasFailedFlush">True if a flush has failed since the last successful open. Opening then rewrites the state and the
    /// snapshot, and so fails on a full disk.</param>
    /// <param name="hasPeers">True if other voters can repair the log, so that it may give up entries that can't be read.</param>
    /// <exception cref="LogStorageException">The folder is in use, or can't be read.</exception>
    /// <exception cref="InvalidDataException">The log is too corrupt to be opened.</exception>
    public static VoterStore Open(
        ILogFileSystem files, string folder, Func<long> nowMs, ILogger logger, bool hasFailedFlush = false, bool hasPeers = false)
    {
        OldVoterFiles.Upgrade(files, folder);
        var directory = LogDirectory.Open(files, folder, Owner, logger);
        try
        {
            var store = new VoterStore(files, directory, nowMs, logger, hasPeers);
            if (store._log.Damage.LostTail is { } lost && lost.Flushed == lost.From) store._log.AcknowledgeLostTail();
            store.OpenFile(store._state, hasFailedFlush);
            store.OpenFile(store._snapshot, hasFailedFlush);
            return store;
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            directory.Dispose();
            throw new InvalidDataException(e.Message, e);
        }
        catch // The directory must be unlocked for the next attempt.
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Truncates entries that a failed flush has left in the page cache. The operating system marks them as written, so no later
    /// flush would write them. They were never acknowledged.</summary>
    /// <param name="durableEnd">The <see cref="DurableEnd"/> of the previous store.</param>
    public void TruncateTo(Offset durableEnd)
    {
        var end = Offset.Max(durableEnd, _log.LogStartOffset);
        if (end < _log.LogEndOffset) Changed(() => _log.TruncateTo(end, _nowMs()));
    }

    /// <summary>Verifies and reads all files.</summary>
    /// <returns>Null if the folder is new.</returns>
    /// <exception cref="InvalidDataException">A file has a valid checksum, but can't be decoded.</exception>
    public StoredVoter? Load()
    {
        try
        {
            var meta = _state.Read() is { } state ? ReadMeta(state) : null;
            var snapshot = _snapshot.Read() is { } bytes ? ReadSnapshot(bytes) : null;
            // The state is stored before everything else.
            if (meta is null && !_state.WasWritten && !_snapshot.Exists && _log is { LogEndOffset.Value: 0, Damage.LostTail: null })
                return null;
            return new StoredVoter(meta, snapshot, _log.LogStartOffset, ReadEntries(out var committed))
            {
                Committed = committed,
                // Without its folder, only the superblock knows the log's end, and only that of the last clean stop.
                LostEnd = _log.Damage.LostTail is not { } lost ? null
                    : _log.HasFolder || _directory.WasClosedCleanly ? lost.Flushed
                    : Offset.None,
                IsLostEndExact = _directory.WasClosedCleanly,
            };
        }
        catch (Exception e) when (e is WireException or LogStorageException { Failure: LogStorageFailure.Corrupt })
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    /// <summary>Stores a change; entries are durable after <see cref="Flush"/>.</summary>
    public void Run(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.SaveMeta(var meta):
                Flush();
                _state.Write(wire => VoterMeta.Codec.Write(wire, meta));
                _log.AcknowledgeLostTail(); // A voter that has lost entries records that in its first effect.
                break;
            case VoterEffect.SaveSnapshot(var snapshot): _snapshot.Write(snapshot.Write); break;
            case VoterEffect.DropBefore(var start):
                _log.HighWatermark = start;
                _log.AdvanceLogStart(start, _nowMs());
                break;
            case VoterEffect.Reset(var start):
                LowerDurableEnd(Offset.Zero);
                Changed(() => _log.ResetTo(start, _nowMs()));
                break;
            case VoterEffect.Truncate(var end):
                LowerDurableEnd(end);
                Changed(() => _log.TruncateTo(end, _nowMs()));
                Invariant.Holds(_log.LogEndOffset == end);
                break;
            case VoterEffect.Write write: Changed(() => Write(write)); break;
            case VoterEffect.Repair(var start, var entries): Repair(start, entries); break;
            default: throw new ArgumentOutOfRangeException(nameof(effect), effect, "The effect changes no file.");
        }
    }

    public void Flush()
    {
        if (_isFlushed && DurableEnd is not null) return;
        _log.Flush(_nowMs());
        _isFlushed = true;
        DurableEnd = _log.LogEndOffset;
    }

    /// <summary>Verifies the files, and rewrites from the voter's memory what is corrupt or missing. A running voter never reads its files,
    /// so corruption could otherwise build up on all voters until their next start.</summary>
    /// <param name="voter">The voter, whose effects have all been stored.</param>
    /// <returns>The names of the files that were corrupt.</returns>
    /// <exception cref="IOException">The disk has failed or is full.</exception>
    public List<string> Scrub(QuorumVoter voter)
    {
        List<string> corrupt = [];
        Check(_state, new VoterEffect.SaveMeta(voter.Meta));
        if (voter.Snapshot is { IsCorrupt: false } snapshot) Check(_snapshot, new VoterEffect.SaveSnapshot(snapshot));
        VerifyLog();
        _log.Rebuild();
        _directory.Superblock.Rewrite();
        var entries = voter.Entries;
        // Repairs go in the order of the offsets, so those after an entry that the voter lacks must wait for the leader.
        ImmutableArray<QuorumEntry> intact = [.. entries.TakeWhile(entry => !entry.IsCorrupt)];
        var start = voter.Tail.End + -entries.Length;
        if (!_log.Damage.Overlaps(new(start, start + intact.Length))) return corrupt;
        Repair(start, intact);
        corrupt.Add(Entries.ToString());
        return corrupt;

        void Check(VoterFile file, VoterEffect save)
        {
            if (file.Verify()) return;
            Run(save);
            corrupt.Add(file.Name);
        }
    }

    public void Dispose() => _directory.Close(clean: _isFlushed);

    /// <summary>Unlocks the folder and writes nothing more, as after a crash.</summary>
    public void Abandon() => _directory.Dispose();

    /// <exception cref="WireException">This release can't decode the state.</exception>
    public static VoterMeta ReadMeta(byte[] content)
    {
        var wire = new WireReader(content.AsSpan());
        return VoterMeta.Codec.Read(VoterMeta.Name, ref wire);
    }

    /// <exception cref="WireException">This release can't decode the snapshot.</exception>
    public static QuorumSnapshot ReadSnapshot(byte[] content)
    {
        var wire = new WireReader(content.AsSpan());
        return QuorumSnapshot.Read(ref wire);
    }

    /// <summary>Makes both copies durable and equal, because the voter will vouch for the newer one.</summary>
    private void OpenFile(VoterFile file, bool hasFailedFlush)
    {
        if (!_directory.WasClosedCleanly || hasFailedFlush) file.MakeDurable(hasFailedFlush);
        if (file.Read() is not { } content || file.IsWhole) return;
        var path = Path.Combine(_directory.Path, file.Name);
        try
        {
            file.Write(wire => wire.Raw(content));
            Log.JournalCopyRestored(_logger, path);
        }
        catch (IOException e) when (LogStorageException.IsFull(e) && !LogStorageException.IsFailedFlush(e))
        {
            Log.JournalScrubFailed(_logger, e, path); // The next write or scrub restores the copy.
        }
    }

    private void LowerDurableEnd(Offset end)
    {
        if (DurableEnd is { } durableEnd) DurableEnd = Offset.Min(durableEnd, end);
    }

    private void Changed(Action change)
    {
        _isFlushed = false;
        change();
    }

    private void Write(VoterEffect.Write write)
    {
        Invariant.Holds(_log.LogEndOffset == write.Start);
        foreach (var entry in write.Entries)
        {
            var batch = EntryBatch.Of(entry, write.Committed, _nowMs());
            RecordBatchHeader.TryRead(batch, out var header);
            _log.Stage(batch, header, entry.Epoch, _nowMs());
        }
        _log.WriteStaged(_nowMs());
    }

    /// <summary>Replaces the corrupt batches among these entries.</summary>
    private void Repair(Offset start, ImmutableArray<QuorumEntry> entries)
    {
        var known = new OffsetRange(start, start + entries.Length);
        LocalRepair.Run(_log, BatchesOf, _nowMs());
        if (_log.Damage.FirstFrom(start) is { } rest && rest.Overlaps(known))
            throw new LogStorageException(LogStorageFailure.Corrupt, _log.Directory, $"Journal offsets {rest} are still corrupt.");

        byte[] BatchesOf(OffsetRange needed) => !known.Contains(needed.From) ? [] : EntryBatch.Placed(
            entries.Skip((int)(needed.From - start)).Take((int)needed.Count), needed.From, _nowMs());
    }

    private void VerifyLog()
    {
        using var scrub = new LogScrub(_log, new(_log.LogStartOffset, _log.LogEndOffset));
        while (!scrub.IsDone) scrub.Continue();
    }

    private ImmutableArray<QuorumEntry> ReadEntries(out Offset committed)
    {
        VerifyLog();
        committed = Offset.Zero;
        var entries = ImmutableArray.CreateBuilder<QuorumEntry>();
        for (var next = _log.LogStartOffset; next < _log.LogEndOffset; next = _log.LogStartOffset + entries.Count)
        {
            if (_log.Damage.Contains(next))
            {
                entries.Add(QuorumEntry.Corrupt(_log.Epochs.At(next)));
                continue;
            }
            if (!_log.TryRead(next, _log.LogEndOffset, MaxReadBytes, minOneBatch: true, out var range) || range.IsEmpty) throw Gap(next);
            using (range)
            {
                foreach (var batch in new RecordBatches(range.ToArray()))
                {
                    if (batch.Header.BaseOffset != _log.LogStartOffset + entries.Count) throw Gap(next);
                    entries.Add(EntryBatch.Read(batch.Bytes, out var committedThen));
                    committed = Offset.Max(committed, committedThen);
                }
            }
            if (next == _log.LogStartOffset + entries.Count) throw Gap(next);
        }
        return entries.DrainToImmutable();
    }

    private InvalidDataException Gap(Offset offset) => new($"{_log.Directory} has a gap at or after offset {offset}.");
}
