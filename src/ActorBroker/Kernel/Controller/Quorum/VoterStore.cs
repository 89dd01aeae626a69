using System.Collections.Immutable;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Journal;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Controller.Quorum;

/// <summary>
/// The files of a voter: its state and the newest snapshot, each replaced as a whole; the entries, a log in Kafka's format with one
/// batch for each entry; and the flushed end of that log. One caller at a time; all calls may block.
/// </summary>
internal sealed partial class VoterStore : IDisposable
{
    private const string StateFile = "quorum-state";
    public const string SnapshotFile = "quorum-snapshot";
    private const string MarkFile = "quorum-flushed";
    private const int MaxReadBytes = 1 << 20;
    private const int SegmentBytes = 64 << 20;

    public static readonly TopicPartition Entries = new("entries", 0);
    private static readonly DirectoryOwner Owner = new("actorbroker.quorum", new BrokerId(0), new TopicId(1)) { IsNested = true };

    private readonly ILogFileSystem _files;
    private readonly string _folder;
    private readonly LogDirectory _directory;
    private readonly PartitionLog _log;
    private readonly FlushedMark _mark;
    private readonly Func<long> _nowMs;

    /// <summary>The files whose last save has failed. They may look intact, but only in the cache.</summary>
    private readonly HashSet<string> _unsaved = [];
    private bool _isFlushed = true;

    private VoterStore(
        ILogFileSystem files, string folder, LogDirectory directory, PartitionLog log, FlushedMark mark, Func<long> nowMs)
    {
        _files = files;
        _folder = folder;
        _directory = directory;
        _log = log;
        _mark = mark;
        _nowMs = nowMs;
    }

    /// <summary>The flushed end of the log, or null before the first flush. Until then, entries may be only in the page cache, left by a
    /// process that crashed or whose flush failed.</summary>
    /// <remarks>The flushed mark can be lower than this offset, for example after a full disk.</remarks>
    public Offset? DurableEnd { get; private set; }

    /// <param name="hasFailedFlush">True if a flush has failed since the last successful open. Opening then rewrites the state and the
    /// snapshot, and so fails on a full disk.</param>
    /// <exception cref="LogStorageException">The folder is in use, or can't be read.</exception>
    /// <exception cref="InvalidDataException">A file is corrupt.</exception>
    public static VoterStore Open(ILogFileSystem files, string folder, Func<long> nowMs, ILogger logger, bool hasFailedFlush = false)
    {
        CheckIdentity(files, folder);
        CheckLogExists(files, folder);
        var directory = LogDirectory.Open(files, folder, Owner, logger);
        try
        {
            if (!directory.WasClosedCleanly) SaveAgain(files, folder, StateFile, hasFailedFlush);
            if (hasFailedFlush) SaveAgain(files, folder, SnapshotFile, hasFailedFlush);
            var config = new LogConfig
            {
                SegmentBytes = SegmentBytes,
                SegmentMs = long.MaxValue,
                CleanupDelete = false,
                FileDeleteDelayMs = 0,
            };
            var log = directory.OpenLog(Entries, TopicId.None, config, nowMs());
            log.AcknowledgeLostTail(); // The voter compares the log with its own mark.
            var mark = FlushedMark.Open(files, Path.Combine(folder, MarkFile));
            return new VoterStore(files, folder, directory, log, mark, nowMs);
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

    /// <returns>Null if the folder is new.</returns>
    /// <exception cref="InvalidDataException">A file is damaged, or flushed entries are missing.</exception>
    public StoredVoter? Load()
    {
        if (Read(StateFile) is not { } state)
        {
            // The state is stored before everything else.
            return _log.LogEndOffset == Offset.Zero && Read(SnapshotFile) is null ? null : throw Damaged(StateFile);
        }
        try
        {
            var meta = ReadMeta(state);
            QuorumSnapshot? snapshot = null;
            if (Read(SnapshotFile) is { } bytes)
            {
                var wire = new WireReader(bytes.AsSpan());
                snapshot = QuorumSnapshot.Read(ref wire);
            }
            if (_log.LogStartOffset > (snapshot?.End ?? Offset.Zero)) throw Damaged(SnapshotFile);
            if (_log.LogEndOffset < _mark.End)
                throw new InvalidDataException(
                    $"The log in {_folder} ends at offset {_log.LogEndOffset}, but was flushed up to {_mark.End}: entries have been lost.");
            var entries = ReadEntries();
            // A voter stores its vote before it accepts entries or a snapshot of that epoch.
            if (snapshot?.LastEpoch > meta.VotedEpoch || entries.Any(entry => entry.Epoch > meta.VotedEpoch))
                throw new InvalidDataException($"{Path.Combine(_folder, StateFile)} is older than the log, so votes have been lost.");
            return new StoredVoter(meta, snapshot, _log.LogStartOffset, entries);
        }
        catch (WireException e)
        {
            throw new InvalidDataException(e.Message, e);
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Corrupt)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    /// <summary>Stores a change; entries are durable after <see cref="Flush"/>.</summary>
    public void Run(VoterEffect effect)
    {
        switch (effect)
        {
            case VoterEffect.SaveMeta(var meta): Save(StateFile, wire => VoterMeta.Codec.Write(wire, meta)); break;
            case VoterEffect.SaveSnapshot(var snapshot): Save(SnapshotFile, snapshot.Write); break;
            case VoterEffect.DropBefore(var start): _log.AdvanceLogStart(start, _nowMs()); break;
            case VoterEffect.Reset(var start):
                LowerFlushedEnd(Offset.Zero); // A crash may leave the log with any end.
                Changed(() => _log.ResetTo(start, _nowMs()));
                break;
            case VoterEffect.Truncate(var end):
                LowerFlushedEnd(end);
                Changed(() => _log.TruncateTo(end, _nowMs()));
                break;
            case VoterEffect.Write write: Changed(() => Write(write)); break;
        }
    }

    public void Flush()
    {
        if (_isFlushed && DurableEnd is not null) return;
        _log.Flush(_nowMs());
        _isFlushed = true;
        DurableEnd = _log.LogEndOffset;
        _mark.Raise(_log.LogEndOffset);
    }

    public void Dispose()
    {
        _mark.Dispose();
        _directory.Close(clean: _isFlushed);
    }

    /// <summary>Unlocks the folder and writes nothing more, as after a crash.</summary>
    public void Abandon()
    {
        _mark.Dispose();
        _directory.Dispose();
    }

    /// <summary>A crash or a failed flush may have left a file's rename only in the cache, and the voter will vouch for the file.
    /// Replacing it changes the directory again, so that the flush has an effect.</summary>
    private static void SaveAgain(ILogFileSystem files, string folder, string file, bool hasFailedFlush)
    {
        var path = Path.Combine(folder, file);
        var bytes = files.FileExists(path) ? WholeFile.ReadUnlessCorrupt(files, path) : [];
        if (Content(bytes) is null) return; // Load reports a corrupt file.
        try
        {
            WholeFile.Write(files, path, bytes, durable: true);
        }
        catch (IOException e) when (LogStorageException.IsFull(e) && !hasFailedFlush)
        {
            files.FlushDirectory(folder); // After a mere crash, the journal must open on a full disk.
        }
    }

    /// <summary>All journals have the same identity, so any other content of <c>meta.properties</c> is corruption.</summary>
    private static void CheckIdentity(ILogFileSystem files, string folder)
    {
        try
        {
            if (files.DirectoryExists(folder)) DirectoryOwnership.Check(files, folder, Owner);
        }
        catch (LogStorageException e) when (e.Failure == LogStorageFailure.Directory)
        {
            throw new InvalidDataException($"{Path.Combine(folder, MetaProperties.FileName)} is corrupt.", e);
        }
    }

    /// <summary>Must run before the log is opened, because opening it would create an empty log and hide the loss.</summary>
    private static void CheckLogExists(ILogFileSystem files, string folder)
    {
        var log = Path.Combine(folder, Entries.ToString());
        var stateFile = Path.Combine(folder, StateFile);
        if (files.DirectoryExists(log) || !files.FileExists(stateFile)) return;
        var state = Content(WholeFile.ReadUnlessCorrupt(files, stateFile));
        if (state is null || ReadMeta(state).IsConfirmed) throw new InvalidDataException($"{log} is missing.");
    }

    private static VoterMeta ReadMeta(byte[] state)
    {
        try
        {
            var wire = new WireReader(state.AsSpan());
            return VoterMeta.Codec.Read(VoterMeta.Name, ref wire);
        }
        catch (WireException e)
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    private void LowerFlushedEnd(Offset end)
    {
        _mark.Lower(end);
        if (DurableEnd is { } durableEnd) DurableEnd = Offset.Min(durableEnd, end);
    }

    private void Changed(Action change)
    {
        _isFlushed = false;
        change();
        _log.HighWatermark = _log.LogEndOffset;
    }

    private void Write(VoterEffect.Write write)
    {
        if (_log.LogEndOffset != write.Start)
            throw new InvalidOperationException($"Can't append entries at offset {write.Start}; the log ends at {_log.LogEndOffset}.");
        foreach (var entry in write.Entries)
        {
            var batch = Batch(entry.Write, _nowMs());
            RecordBatchHeader.TryRead(batch, out var header);
            _log.Stage(batch, header, entry.Epoch, _nowMs());
        }
        _log.WriteStaged(_nowMs());
    }

    private ImmutableArray<QuorumEntry> ReadEntries()
    {
        var entries = ImmutableArray.CreateBuilder<QuorumEntry>();
        for (var next = _log.LogStartOffset; next < _log.LogEndOffset;)
        {
            if (!_log.TryRead(next, _log.LogEndOffset, MaxReadBytes, minOneBatch: true, out var range) || range.IsEmpty)
                throw Damaged(Entries.ToString());
            var start = next;
            using (range)
            {
                foreach (var batch in new RecordBatches(range.ToArray()))
                {
                    var wire = new WireReader(Content(batch.Bytes, Entries.ToString()).AsSpan());
                    entries.Add(QuorumEntry.Read(ref wire));
                    next = batch.Header.NextOffset;
                }
            }
            if (next == start) throw Damaged(Entries.ToString());
        }
        return entries.DrainToImmutable();
    }

    private void Save(string file, Action<WireWriter> write)
    {
        _unsaved.Add(file);
        WholeFile.Write(_files, Path.Combine(_folder, file), Batch(write, _nowMs()), durable: true);
        _unsaved.Remove(file);
    }

    private byte[]? Read(string file)
    {
        var path = Path.Combine(_folder, file);
        return _files.FileExists(path) ? Content(WholeFile.ReadUnlessCorrupt(_files, path), file) : null;
    }

    /// <summary>Wraps the content in a record batch, whose CRC detects damage.</summary>
    public static byte[] Batch(Action<WireWriter> write, long timestampMs)
    {
        using var wire = new WireWriter();
        write(wire);
        using var batch = new RecordBatchBuilder();
        batch.Append(timestampMs, default, wire.WrittenSpan);
        return batch.Build();
    }

    /// <returns>Null if the batch is damaged.</returns>
    public static byte[]? Content(ReadOnlySpan<byte> batch)
    {
        if (!RecordBatchHeader.IsWholeBatch(batch)) return null;
        RecordBatchHeader.TryRead(batch, out var header);
        if (header.Magic != RecordBatchHeader.CurrentMagic) return null; // The CRC does not cover this field.
        using var records = RecordBatchReader.Open(batch, int.MaxValue);
        foreach (var record in records) return record.Value.ToArray();
        return null;
    }

    private byte[] Content(ReadOnlySpan<byte> batch, string what) => Content(batch) ?? throw Damaged(what);

    private InvalidDataException Damaged(string what) => new($"{Path.Combine(_folder, what)} is corrupt or missing.");
}
