using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>Compares a log's files with what was recorded about them. It works the same after a clean stop and after a crash.</summary>
/// <remarks>
/// The durable end is the highest offset that the superblock, the manifest or the mark has as flushed, or the superblock as committed. If
/// the machine has not restarted, nothing but the last write can be torn, so every batch that an intact one follows is before that end.
/// <code>
/// frame    batch     place                                    action
/// intact   matches   anywhere                                 keep
/// lost     verifies  anywhere                                 keep, and write the frame again
/// any      bad       before the durable end                   keep the offsets as corrupt, for a repair
/// any      missing   before the durable end, at the very end  truncate, and report the lost tail
/// any      bad       after the durable end                    truncate: the write was torn
/// </code>
/// Only the batches from the flushed end on are read, unless a gap has no frame. Readers and the scrubber apply the first three rows to the
/// others.
/// </remarks>
internal sealed class LogRecovery(LogPlace place, LogConfig config, LogCheckpoint checkpoint, long nowMs, ILogger logger)
{
    private readonly LogFolder _folder = new(place);
    private readonly ManifestFile _file = new(place);
    private readonly LogCorruption _damage = new();
    private readonly List<LogSegment> _segments = [];

    /// <summary>The segments whose end the manifest does not record.</summary>
    private readonly HashSet<LogSegment> _unsealed = [];
    private LeaderEpochs _epochs = LeaderEpochs.Empty;
    private FlushedMark? _mark;
    private LogCheckpoint _known;
    private int _serial;
    private bool _isSameBoot;

    private Offset DurableEnd => Offset.Max(_known.Flushed, _known.HighWatermark);

    /// <summary>Changes only frames, and removes foreign segments. The caller truncates the log to
    /// <see cref="RecoveredLog.End"/>.</summary>
    public RecoveredLog Run()
    {
        try
        {
            return Recover();
        }
        catch // Nobody else would close these files, and on Windows they would keep the directory from being deleted.
        {
            foreach (var segment in _segments) segment.Dispose();
            throw;
        }
    }

    private RecoveredLog Recover()
    {
        var saved = _folder.HasManifest ? _file.Read() : null;
        ManifestFile.CheckOwner(place.Directory, saved?.TopicId ?? TopicId.None, place.TopicId);
        if (!_file.IsWhole && (_folder.HasManifest || _folder.Segments.Any()))
            Log.ManifestDamaged(logger, place.Directory, saved is null ? "the segments" : "the other copy");
        var manifest = saved ?? new();
        _epochs = manifest.Epochs;
        _isSameBoot = manifest.Boot != 0 && manifest.Boot == Manifest.BootOf(place.Files);
        _serial = manifest.Segments.Select(listed => listed.Id.Serial).Append(_folder.HighestSerial).Max();
        if (!manifest.StaleFrom.IsNone) _damage.MarkStale(manifest.StaleFrom);
        LoadSegments(manifest);
        if (_segments.FindAll(segment => ForeignSegments.IsForeign(place, segment)) is [_, ..] foreign)
        {
            foreach (var segment in _segments) segment.Dispose();
            ForeignSegments.MoveOut(place, foreign.ConvertAll(segment => segment.Id), logger);
            return new LogRecovery(place, config, checkpoint, nowMs, logger).Run();
        }
        // A repair that the manifest has missed may have copied less compacted batches, and further records of transactions.
        var unlisted = _segments.Find(segment => segment.Id.Serial > 0 && _unsealed.Contains(segment)
            && saved?.Segments.All(listed => listed.Id != segment.Id) == true)?.BaseOffset;
        if (unlisted is { } replaced) _damage.MarkStale(replaced);
        _known = Evidence(saved);
        if (_segments.Count == 0) _segments.Add(LogSegment.Empty(place, new(_known.LogStart), nowMs));
        _damage.KeepOnly(new(_known.LogStart, new(long.MaxValue)));
        InsertMissing(0, new(_known.LogStart, _segments[0].BaseOffset));
        if (_mark?.Truncations < manifest.Checkpoint.Truncations) DropReplacedFrames(_segments[^1].Frames);
        for (var i = 0; i < _segments.Count; i++) Complete(i);
        var end = FindEnd();
        if (DurableEnd > end) _damage.LostTail = new(end, Offset.Max(_known.Flushed, end), Offset.Max(_known.HighWatermark, end));
        if (_known.Flushed > end) Log.FlushedIsLost(logger, place.Directory, end.Value, _known.Flushed.Value);
        var active = _segments[^1];
        var isTorn = end < active.EndOffset || _folder.BytesOf(active.Id, SegmentName.Log) > active.SizeBytes;
        var isListed = _file.IsWhole && manifest.TopicId == place.TopicId && manifest.Checkpoint.LogStart == _known.LogStart
            && manifest.StaleFrom == _damage.StaleFrom && _unsealed.All(segment => segment == active)
            && manifest.Segments.Select(each => each.Id).SequenceEqual(_segments.Select(each => each.Id));
        return new(_folder, _file, isListed ? manifest : null, [.. _segments], _epochs, _known, end, isTorn, _damage, _serial)
        {
            // A folder that has missed a truncation may have other records than those that were committed later.
            HighWatermark = checkpoint.Truncations > Math.Max(manifest.Checkpoint.Truncations, _mark?.Truncations ?? 0)
                ? Offset.Min(manifest.Checkpoint.HighWatermark, checkpoint.HighWatermark)
                : _known.HighWatermark,
            CleanedUpTo = Offset.Min(manifest.CleanedUpTo, unlisted ?? manifest.CleanedUpTo),
            ExpiredBelow = manifest.ExpiredBelow,
            IsSameBoot = _isSameBoot,
        };
    }

    /// <summary>Takes the manifest's segments, and the files that it can't know because it is lost or outdated: those after its last
    /// segment, and those that have replaced a segment. Any other file is left over from interrupted work.</summary>
    private void LoadSegments(Manifest manifest)
    {
        var listed = manifest.Segments.ToDictionary(segment => segment.Id.BaseOffset);
        var last = manifest.Segments.Count > 0 ? manifest.Segments[^1].Id.BaseOffset : Offset.None;
        var complete = CompleteReplacements(manifest);
        // A replacement that covers offsets of the manifest's active segment shows that the manifest is outdated.
        var isOutdated = complete.Values.Any(mark => mark.End > last);
        foreach (var id in _folder.Segments)
        {
            var isNewer = listed.TryGetValue(id.BaseOffset, out var other)
                ? id.Serial > other.Id.Serial && (!_folder.Has(other.Id) || Replaces(id, other.Id))
                : id.BaseOffset > last && (_folder.Find(id, SegmentName.Log) is not null || _folder.BytesOf(id, SegmentName.Frames) > 0);
            if (isNewer) listed[id.BaseOffset] = new(id, null);
        }
        foreach (var (id, frames) in listed.Values.OrderBy(segment => segment.Id.BaseOffset.Value))
        {
            if (_segments is [.., var previous] && id.BaseOffset < previous.EndOffset) continue; // A compaction has merged it.
            // A repair or a compaction was writing it when the log was truncated.
            if (id.Serial > 0 && !last.IsNone && id.BaseOffset > last && id.BaseOffset != _segments[^1].EndOffset) continue;
            var writtenMs = _folder.Find(id, SegmentName.Log)?.LastWriteMs ?? nowMs;
            var segment = frames is null ? LogSegment.Empty(place, id, writtenMs) : new(place, id, frames);
            _segments.Add(segment);
            segment.HasFiles = _folder.Find(id, SegmentName.Log) is not null;
            if (frames is not null) continue;
            _unsealed.Add(segment);
            if (_folder.BytesOf(id, SegmentName.Frames) is > 0 and var bytes) _mark = segment.Frames.Load(bytes) ?? _mark;
        }

        // The old segment has a later mark if it was truncated and written again.
        bool Replaces(SegmentId id, SegmentId old) => complete.TryGetValue(id, out var mark)
            && (_folder.Find(old, SegmentName.Log) is null || (isOutdated && !(MarkOf(old)?.Truncations > mark.Truncations)));
    }

    /// <summary>Returns the unlisted segments that a compaction or a repair has finished since the manifest's last truncation.</summary>
    private Dictionary<SegmentId, FlushedMark> CompleteReplacements(Manifest manifest)
    {
        Dictionary<SegmentId, FlushedMark> complete = [];
        if (_folder.HighestSerial == 0) return complete;
        foreach (var id in _folder.Segments.Where(id => id.Serial > 0).Except(manifest.Segments.Select(listed => listed.Id)))
            if (MarkOf(id) is { } mark && mark.Truncations >= manifest.Checkpoint.Truncations) complete[id] = mark;
        return complete;
    }

    private FlushedMark? MarkOf(SegmentId id)
    {
        if (_folder.Find(id, SegmentName.Log) is null || _folder.Find(id, SegmentName.Frames) is null) return null;
        using var segment = LogSegment.Empty(place, id, nowMs);
        return segment.Frames.Load(fileBytes: 0);
    }

    /// <summary>Combines the three records of the log's offsets. A record from before the manifest's last truncation is void.</summary>
    private LogCheckpoint Evidence(Manifest? manifest)
    {
        var mark = _mark.GetValueOrDefault();
        LogCheckpoint[] all = [manifest?.Checkpoint ?? default, checkpoint, new() { Truncations = mark.Truncations, Flushed = mark.End }];
        var newest = all.Max(each => each.Truncations);
        var valid = Array.FindAll(all, each => each.Truncations >= (manifest?.Checkpoint.Truncations ?? newest));
        // With no record of the start, only the first segment shows it.
        var start = manifest is null && checkpoint == default && _segments is [var first, ..]
            ? first.BaseOffset
            : Highest(each => each.LogStart);
        return new(newest, Highest(each => each.Flushed), Highest(each => each.HighWatermark), start, Highest(each => each.RemovedBelow));

        Offset Highest(Func<LogCheckpoint, Offset> offset) => valid.Max(offset);
    }

    /// <summary>If the frames are from before a truncation, the last ones describe batches of epochs that the log has replaced.</summary>
    private void DropReplacedFrames(FrameFile frames)
    {
        var kept = frames.View;
        while (kept.Last is { Kind: FrameKind.Batches, Count: > 0 } last && _epochs.At(last.To + -1) is { IsNone: false } epoch
            && epoch != last.Epoch)
            kept = FrameCursor.Before(frames, FrameKey.OfPosition(last.Start));
        if (kept == frames.View) return;
        frames.Rewind(kept);
        frames.Publish();
    }

    /// <summary>Brings the frames of a segment up to the end of its file, and notes files that are shorter than recorded.</summary>
    private void Complete(int index)
    {
        var segment = _segments[index];
        var nextBase = _segments.ElementAtOrDefault(index + 1)?.BaseOffset;
        var logBytes = _folder.BytesOf(segment.Id, SegmentName.Log);
        if (_unsealed.Contains(segment))
        {
            ReadEpochs(segment);
            if (logBytes > segment.SizeBytes) FrameRest(segment, nextBase);
            segment.Resume();
            if (segment.Id.Serial > 0 && nextBase is not null) ReadCopiedEpochs(segment);
            // A follower of a compacted log leaves a larger gap between two segments, because its frames could not span it.
            if (nextBase is { } next && next - segment.EndOffset <= LogSegment.MaxMissingOffsets)
                InsertMissing(index + 1, new(segment.EndOffset, next));
        }
        else if (segment.Frames.View.Count > 1
            && _folder.BytesOf(segment.Id, SegmentName.Frames) < FrameFile.BytesOf(segment.Frames.View.Count))
            segment.Frames.IsDamaged = true;
        if (nextBase is not null && logBytes < segment.SizeBytes)
        {
            using var walk = segment.Walk(FrameKey.OfPosition(logBytes), _epochs);
            for (var isFound = true; isFound; _damage.Add(walk.Gap)) isFound = walk.MoveNext();
        }
        if (segment.Aborts is not { } aborts) return;
        var isShort = _folder.BytesOf(segment.Id, SegmentName.Aborts) < (long)aborts.Count * AbortFile.EntryBytes;
        var mayBeTorn = nextBase is null || segment.EndOffset >= _known.Flushed; // The file is flushed only after its segment is closed.
        if (isShort || (mayBeTorn && aborts.Intact().Count < aborts.Count)) _damage.MarkStale(segment.BaseOffset);
    }

    /// <summary>Only an outdated manifest lacks an epoch that the frames have.</summary>
    private void ReadEpochs(LogSegment segment)
    {
        if (segment.Frames.View.Last.Epoch <= _epochs.Latest) return;
        using var frames = new FrameCursor(segment.Frames, FrameKey.Start);
        while (frames.MoveNext())
        {
            if (frames.Current.Epoch <= _epochs.Latest) continue;
            // A frame of a compacted log may begin with a gap, whose offsets had earlier epochs.
            var frame = frames.Current;
            if (frame.Kind == FrameKind.Summary || config.IsCompacted) ReadEpochs(segment, frame);
            if (frame.Kind != FrameKind.Summary && frame.Epoch > _epochs.Latest)
                _epochs = _epochs.Assign(frame.Epoch, config.IsCompacted ? frame.To + -1 : frame.From);
        }
    }

    private void ReadEpochs(LogSegment segment, in Frame frame)
    {
        using var walk = segment.Walk(FrameKey.OfPosition(frame.Start), _epochs);
        while (walk.MoveNext() && walk.Position < frame.End)
            if (walk.Header.LeaderEpoch > _epochs.Latest) _epochs = _epochs.Assign(walk.Header.LeaderEpoch, walk.Header.BaseOffset);
    }

    /// <summary>A repair may have copied batches of epochs that the log didn't know. The manifest gets them with the segment.</summary>
    private void ReadCopiedEpochs(LogSegment segment)
    {
        using var walk = segment.Walk(FrameKey.Start, _epochs);
        walk.SkipsPayloads = true;
        while (walk.MoveNext())
            if (_epochs.At(walk.Header.LastOffset) < walk.Header.LeaderEpoch)
                _epochs = _epochs.Including(new(walk.Header.LeaderEpoch, walk.Header.BaseOffset));
    }

    /// <summary>Frames the batches after a segment's last frame. Corrupt bytes between them become holes.</summary>
    private void FrameRest(LogSegment segment, Offset? nextBase)
    {
        var frames = segment.Frames;
        var writtenMs = _folder.Find(segment.Id, SegmentName.Log)!.Value.LastWriteMs; // The caller has found bytes in that file.
        var file = segment.Acquire();
        try
        {
            using var walk = BatchWalk.Unframed(file, frames.View.Last, nextBase, _epochs, [_known.Flushed, _known.HighWatermark]);
            // A segment that compaction may have rewritten has too many gaps to doubt.
            if (!config.IsCompacted || (segment.Id.Serial == 0 && nextBase is null)) walk.FlushedEnd = _known.Flushed;
            while (true)
            {
                var isFound = walk.MoveNext();
                if (walk.SkippedBytes > 0) RejectUnreadable(segment, walk);
                if (walk.SkippedBytes > 0 && (isFound || (nextBase is not null && !walk.Gap.IsEmpty)))
                {
                    frames.AddHole(walk.SkippedBytes, walk.Gap.To, aborts: 0);
                    AddUnframed(segment, walk.Gap);
                }
                if (!isFound) break;
                frames.Add(StagedBatch.Of(walk.Header, walk.Bytes), writtenMs);
                if (walk.Header.LeaderEpoch > _epochs.Latest) _epochs = _epochs.Assign(walk.Header.LeaderEpoch, walk.Header.BaseOffset);
            }
            frames.Publish();
        }
        finally
        {
            segment.Release();
        }
    }

    /// <summary>Inserts segments without files for offsets of which nothing is left.</summary>
    private void InsertMissing(int index, OffsetRange missing)
    {
        // The first one replaces a segment that has lost all its batches, because two segments can't have the same base offset.
        if (!missing.IsEmpty && index > 0 && _segments[index - 1] is var emptied && emptied.BaseOffset == missing.From)
        {
            emptied.Dispose();
            _segments.RemoveAt(--index);
        }
        for (var from = missing.From; from < missing.To; from = _segments[index++].EndOffset)
        {
            var end = Offset.Min(missing.To, from + LogSegment.MaxMissingOffsets);
            var segment = LogSegment.Missing(place, new(from, ++_serial), end, nowMs);
            _segments.Insert(index, segment);
            AddUnframed(segment, new(from, segment.EndOffset));
        }
    }

    /// <summary>Nothing tells whether these offsets had abort markers.</summary>
    private void AddUnframed(LogSegment segment, OffsetRange corrupt)
    {
        _damage.Add(corrupt);
        if (!corrupt.IsEmpty && IsDurable(corrupt)) _damage.MarkStale(segment.BaseOffset);
    }

    /// <summary>With <c>write.caching</c>, a segment is unflushed for days, but the superblock's high watermark is seconds old.</summary>
    private bool IsDurable(OffsetRange corrupt) =>
        _isSameBoot || corrupt.To <= Offset.Max(_known.Flushed, Offset.Min(checkpoint.HighWatermark, _known.HighWatermark));

    /// <summary>Tells offsets to repair from those at which the log ends.</summary>
    /// <param name="isFollowed">True if an intact batch follows them in their segment.</param>
    private bool IsCorruption(LogSegment segment, OffsetRange bad, bool isFollowed)
    {
        if (isFollowed) return IsDurable(bad);
        if (segment == _segments[^1]) return !IsShort(segment) && bad.To <= _known.Flushed;
        return IsShort(segment) ? _isSameBoot || bad.To <= _known.Flushed : IsDurable(bad);
    }

    /// <summary>Returns the offset after the last batch to keep.</summary>
    private Offset FindEnd()
    {
        var from = Offset.Max(_known.Flushed + -1, _segments[0].BaseOffset);
        var first = _segments.FindLastIndex(segment => segment.BaseOffset <= from);
        var end = FindEnd(first, FrameKey.Of(from));
        // The walk reads no batch if the frames end before that offset, or in a gap.
        if (end == _segments[^1].EndOffset && IsShort(_segments[^1])) end = null;
        return end ?? FindEnd(first, FrameKey.Start) ?? _segments[first].BaseOffset;
    }

    private bool IsShort(LogSegment segment) => _folder.BytesOf(segment.Id, SegmentName.Log) < segment.SizeBytes;

    /// <returns>Null if no batch from the key on is kept.</returns>
    private Offset? FindEnd(int first, FrameKey from)
    {
        Offset? end = null;
        foreach (var segment in _segments.Skip(first))
        {
            var isFirst = segment == _segments[first];
            if (!isFirst) end = segment.BaseOffset;
            using var walk = segment.Walk(isFirst ? from : FrameKey.Start, _epochs);
            for (var isFound = true; isFound;)
            {
                isFound = walk.MoveNext();
                var isEnd = !walk.Gap.IsEmpty && !IsCorruption(segment, walk.Gap, isFollowed: isFound);
                if (isEnd || !(isFound || walk.Gap.IsEmpty)) RejectUnreadable(segment, walk);
                if (isEnd) return end;
                _damage.Add(walk.Gap);
                end = isFound ? walk.NextOffset : segment.EndOffset;
            }
        }
        return end;
    }

    /// <summary>The next read may succeed, so a read error must not cost the only copy of flushed or committed records.</summary>
    /// <remarks>Later records count as torn. After a failed flush, ext4 fails to read their blocks until it is mounted again.</remarks>
    private void RejectUnreadable(LogSegment segment, BatchWalk walk)
    {
        if (config.IsReplicated || !walk.HasUnreadableBlocks || walk.Gap.From >= DurableEnd) return;
        throw new LogStorageException(LogStorageFailure.Corrupt, segment.Path,
            $"Failed to read '{segment.Path}' after byte {walk.Position - walk.SkippedBytes}, and there is no other copy of its records. "
            + $"Repair the disk, or discard the records from offset {walk.Gap.From} on by truncating the file to that size.");
    }
}

/// <summary>What recovery has found.</summary>
/// <param name="Saved">The manifest, or null if it must be written again.</param>
/// <param name="Known">The highest recorded offsets. They may be above <paramref name="End"/>.</param>
/// <param name="IsTorn">True if the segments have bytes after <paramref name="End"/>.</param>
/// <param name="Serial">The highest serial number of any segment.</param>
internal sealed record RecoveredLog(
    LogFolder Folder, ManifestFile ManifestFile, Manifest? Saved, LogSegment[] Segments, LeaderEpochs Epochs, LogCheckpoint Known,
    Offset End, bool IsTorn, LogCorruption Damage, int Serial)
{
    /// <summary>The records that the segments have below this offset are committed.</summary>
    public Offset HighWatermark { get; init; }

    /// <summary>The end of the last compaction.</summary>
    public Offset CleanedUpTo { get; init; }

    /// <inheritdoc cref="PartitionLog.ExpiredBelow"/>
    public Offset ExpiredBelow { get; init; }

    /// <summary>True if the machine has not restarted since the manifest was written.</summary>
    public bool IsSameBoot { get; init; }
}
