using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Keys;
using ActorBroker.Journal.Retention;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Segments;

/// <summary>One file of batches, with the frames that record what was written to it. One owner writes it, and any thread may read
/// it.</summary>
/// <remarks>The frames define the segment. Whether the file really has those bytes is for a <see cref="BatchWalk"/> to say.</remarks>
internal sealed class LogSegment : ISegmentFacts, IDisposable
{
    /// <summary>The most offsets that one missing segment stands for, because frames store offsets in 32 bits.</summary>
    public const long MaxMissingOffsets = int.MaxValue / 2;

    private readonly LogPlace _place;
    private volatile FrameFile _frames;
    private volatile AbortFile? _aborts;
    private SegmentKeys? _keys;
    private long _writtenFrom;
    private bool _isQuarantined;

    /// <param name="known">The frames that the manifest has recorded, or none.</param>
    public LogSegment(LogPlace place, SegmentId id, FrameView known)
    {
        _place = place;
        Id = id;
        Salt = SaltOf(place, id);
        LogFile = new(place.Files, PathOf(SegmentName.Log));
        _frames = new(place.Files, PathOf(SegmentName.Frames), Label, id.BaseOffset, known);
        Resume();
    }

    public SegmentId Id { get; }

    public Offset BaseOffset => Id.BaseOffset;

    /// <summary>The salt of the envelopes in the segment's files.</summary>
    public uint Salt { get; }

    public SharedFile LogFile { get; }

    public string Path => LogFile.Path;

    public FrameFile Frames => _frames;

    /// <summary>Null if the segment has never had an abort marker, as most segments.</summary>
    public AbortFile? Aborts => _aborts;

    /// <summary>The key index. Most topics have none, so the object is made at its first use.</summary>
    public SegmentKeys Keys =>
        _keys ?? Interlocked.CompareExchange(ref _keys, new(this, _place.Files, PathOf(SegmentName.KeyIndex)), null) ?? _keys;

    /// <summary>The last compaction that has left this segment as it is, or null. Only the log cleaner uses this property.</summary>
    public SkippedCompaction? SkippedCompaction { get; set; }

    /// <summary>True if the bytes before the log start must go, which a repair does without a source. Any thread may set it.</summary>
    public bool HasBadPrefix { get; set; }

    /// <summary>False until the first write, so that an empty log costs no files.</summary>
    public bool HasFiles { get; set; }

    public long SizeBytes => Last.End;

    /// <summary>The offset after the last record.</summary>
    public Offset EndOffset => Last.To;

    /// <summary>The time at which this process created the segment, or that of the last write of an earlier process.</summary>
    public long CreatedMs { get; private set; }

    public long LastWriteMs => Last.WrittenMs;

    public long FirstTimestampMs => Last.FirstTimestampMs;

    /// <summary>The highest timestamp in the segment, or -1 if its batches have none.</summary>
    public long HighestTimestampMs => Last.MaxTimestampMs;

    public long AgeTimestampMs => HighestTimestampMs is >= 0 and var timestamp ? timestamp : LastWriteMs;

    /// <summary>This process has written the bytes from this position on.</summary>
    public long WrittenFrom => Volatile.Read(ref _writtenFrom);

    public SegmentFill Fill => new(BaseOffset, SizeBytes, FirstTimestampMs, CreatedMs);

    /// <summary>True for a <see cref="Missing"/> segment, whose size is unknown.</summary>
    public bool IsPlaceholder => !HasFiles && Last is { Kind: FrameKind.Hole, Start: 0, Aborts: 0 };

    public bool IsInUse => LogFile.IsInUse;

    private SegmentLabel Label => new(Salt, _place.TopicId);

    private ref readonly Frame Last => ref _frames.View.Last;

    private SharedFile[] Records => _aborts is { } aborts ? [_frames.Shared, aborts.Entries.Shared] : [_frames.Shared];

    public static uint SaltOf(LogPlace place, SegmentId id) => Envelope.Salt(Envelope.Salt(place.Salt, id.BaseOffset.Value), id.Serial);

    public static LogSegment Empty(LogPlace place, SegmentId id, long nowMs) => new(place, id, new(0, Frame.Empty(id.BaseOffset, nowMs)));

    /// <summary>Returns a segment without files, which stands for offsets that a repair must copy.</summary>
    public static LogSegment Missing(LogPlace place, SegmentId id, Offset end, long writtenMs)
    {
        var segment = Empty(place, id, writtenMs);
        segment.AddHole(RecordBatchHeader.SizeBytes, end, aborts: []);
        segment.Frames.Publish();
        return segment;
    }

    /// <summary>Takes the frames as the work of an earlier process.</summary>
    public void Resume()
    {
        Volatile.Write(ref _writtenFrom, SizeBytes);
        CreatedMs = LastWriteMs;
        if (Last.Aborts > 0) OpenAborts().Entries.Expect(Last.Aborts);
    }

    public void CreateFiles()
    {
        if (HasFiles) return;
        _place.Files.Open(_frames.Shared.Path, LogFileMode.CreateEmpty).Dispose();
        _place.Files.Open(Path, LogFileMode.CreateEmpty).Dispose();
        HasFiles = true;
    }

    /// <summary>The log file for reading or writing. Each call needs one of <see cref="Release"/>.</summary>
    public ILogFile Acquire() => LogFile.Acquire();

    public void Release() => LogFile.Release();

    /// <summary>Iterates over the intact batches, from the frame with the key on. Any thread may call it.</summary>
    /// <param name="epochs">The log's epochs, which matter only if both a frame and one of its batches are corrupt.</param>
    /// <inheritdoc cref="BatchWalk(ILogFile, FrameCursor, LeaderEpochs, long?, Action?)"/>
    public BatchWalk Walk(FrameKey from, LeaderEpochs epochs, long? neededBytes = null, bool bypassesCache = false)
    {
        var frames = new FrameCursor(_frames, from);
        try
        {
            if (frames.Last.End == 0) return new(EmptyFile.Instance, frames, epochs);
            var file = bypassesCache ? _place.Files.Open(Path, LogFileMode.ReadUncached) : Acquire();
            return new(file, frames, epochs, neededBytes, bypassesCache ? file.Dispose : Release);
        }
        catch (FileNotFoundException) when (!LogFile.IsDeleted)
        {
            return new(EmptyFile.Instance, frames, epochs) { IsFileMissing = true }; // All its offsets are a gap.
        }
    }

    /// <summary>Records a batch that was written at the end. Readers see it after <see cref="FrameFile.Publish"/>.</summary>
    /// <param name="abort">The transaction of an abort marker, or null if it is unknown.</param>
    public void Add(in StagedBatch batch, Abort? abort, long nowMs)
    {
        if (batch.IsAbort) OpenAborts().Append(abort);
        _frames.Add(batch, nowMs);
    }

    /// <summary>Records corrupt bytes that were written at the end.</summary>
    /// <inheritdoc cref="FrameFile.AddHole" path="/param"/>
    public void AddHole(long bytes, Offset to, IReadOnlyList<Abort> aborts, bool hasAllAborts = false)
    {
        foreach (var abort in aborts) OpenAborts().Append(abort);
        _frames.AddHole(bytes, to, aborts.Count, hasAllAborts);
    }

    /// <summary>Cuts the files to what the frames now say. The flush keeps a power cut from putting removed batches before the next
    /// ones.</summary>
    public void Shorten()
    {
        Volatile.Write(ref _writtenFrom, Math.Min(_writtenFrom, SizeBytes));
        _keys?.Truncate(SizeBytes);
        _aborts?.Entries.Truncate(Math.Min(Last.Aborts, _aborts.Count));
        if (!HasFiles && SizeBytes == 0) return;
        _place.Files.Open(Path, LogFileMode.OpenOrCreate).Dispose(); // Appends must be able to follow the offsets of a lost file.
        HasFiles = true;
        LogFile.Shorten(SizeBytes);
    }

    /// <summary>Removes the entries of markers that a power cut has lost. They would pass for those of later markers.</summary>
    public void DropSurplusAborts(long fileBytes)
    {
        if (fileBytes > (long)Last.Aborts * AbortFile.EntryBytes) OpenAborts().Entries.Truncate(Last.Aborts);
    }

    /// <summary>Writes the new frames and aborts, without a flush.</summary>
    public void WriteOut()
    {
        _aborts?.Entries.WriteOut();
        _frames.WriteOut();
    }

    /// <summary>Adds the files to a flush, after <see cref="WriteOut"/>.</summary>
    /// <inheritdoc cref="FrameFile.FlushIn"/>
    public void FlushIn(PendingFlush flush, bool isClosed)
    {
        if (!HasFiles) return;
        flush.Add(LogFile);
        _frames.FlushIn(flush, isClosed);
        if (isClosed) _aborts?.Entries.FlushIn(flush);
    }

    /// <summary>Returns an empty file for new frames of the same batches.</summary>
    public FrameFile BeginFrames()
    {
        var path = PathOf(SegmentName.Frames) + WholeFile.Temporary;
        _place.Files.Open(path, LogFileMode.CreateEmpty).Dispose();
        return new(_place.Files, path, Label, BaseOffset, new(0, Frame.Empty(BaseOffset, LastWriteMs)));
    }

    /// <summary>Switches to the new frames. Readers of the old ones can go on.</summary>
    public void ReplaceFrames(FrameFile rebuilt)
    {
        Invariant.Holds(rebuilt.View.Last.End == SizeBytes && rebuilt.View.Last.To == EndOffset);
        var old = _frames.Shared;
        old.RenameToDeleted(old.Path + SegmentName.Deleted);
        rebuilt.Shared.Rename(PathOf(SegmentName.Frames));
        _frames = rebuilt;
        old.Delete();
    }

    /// <summary>Renames the files of a segment that has left the log. Readers can still use them.</summary>
    /// <param name="quarantine">The folder that keeps the log file, or null.</param>
    public void RenameToDeleted(string? quarantine = null)
    {
        CloseFiles(); // On Windows, open files would keep the directory from being renamed.
        _isQuarantined = quarantine is not null;
        LogFile.RenameToDeleted(
            quarantine is null ? Path + SegmentName.Deleted : System.IO.Path.Combine(quarantine, System.IO.Path.GetFileName(Path)));
        foreach (var file in Records) file.RenameToDeleted(file.Path + SegmentName.Deleted);
        Keys.Close(deletesFile: true);
    }

    /// <summary>Removes the files of a segment that is not part of the log.</summary>
    public void Unlink()
    {
        CloseFiles(); // A file that can't be removed must not keep the others open.
        Keys.Close(deletesFile: true);
        if (!_isQuarantined) LogFile.Delete();
        foreach (var file in Records) file.Delete();
    }

    public void CloseIdleFiles()
    {
        LogFile.CloseIfIdle();
        foreach (var file in Records) file.CloseIfIdle();
    }

    /// <summary>From now on, each file is open only while it has a reader.</summary>
    public void CloseFiles()
    {
        LogFile.Dispose();
        foreach (var file in Records) file.Dispose();
    }

    public void Dispose()
    {
        Keys.Close(deletesFile: false);
        CloseFiles();
    }

    public override string ToString() => Path;

    private AbortFile OpenAborts() => _aborts ??= new(_place.Files, PathOf(SegmentName.Aborts), Salt);

    private string PathOf(string suffix) => System.IO.Path.Combine(_place.Directory, SegmentName.Of(Id, suffix));
}
