using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>Derives frames from the batches that a segment already has. Only the segment's owner may call these methods.</summary>
internal static class SegmentFraming
{
    /// <summary>Removes the batches that end after an offset. Corrupt offsets before it stay corrupt.</summary>
    /// <param name="corrupt">Receives the corrupt offsets that lose their frame.</param>
    /// <param name="beforeCut">Receives the position and the offset of the new end, while the segment is still whole.</param>
    /// <returns>The new end: the offset, or the start of the batch that contains it.</returns>
    public static Offset Truncate(
        this LogSegment segment, Offset offset, LeaderEpochs epochs, Action<OffsetRange> corrupt, Action<long, Offset> beforeCut)
    {
        var frames = segment.Frames;
        var kept = FrameCursor.Before(frames, FrameKey.Of(offset));
        var position = kept.Last.End;
        var end = offset;
        List<Action> rest = [];
        using (var walk = segment.Walk(FrameKey.OfPosition(position), epochs, neededBytes: 0))
        {
            while (true)
            {
                var isFound = walk.MoveNext();
                if (walk is { SkippedBytes: > 0 and var skipped, Gap: var gap } && gap.From < offset)
                {
                    rest.Add(() => frames.AddHole(skipped, Offset.Min(gap.To, offset), aborts: 0));
                    corrupt(gap with { To = Offset.Min(gap.To, offset) });
                    position = walk.Position;
                }
                if (isFound) end = Offset.Min(walk.Header.BaseOffset, offset);
                if (!isFound || walk.NextOffset > offset) break;
                var batch = StagedBatch.Of(walk.Header, walk.Bytes);
                var writtenMs = walk.Frame.WrittenMs;
                rest.Add(() => frames.Add(batch, writtenMs));
                position = walk.EndPosition;
                end = offset;
            }
        }
        beforeCut(position, end);
        frames.Rewind(kept);
        foreach (var add in rest) add();
        frames.SkipTo(end);
        frames.Publish();
        Invariant.Holds(segment.SizeBytes == position && segment.EndOffset == end);
        segment.Shorten();
        return end;
    }

    /// <summary>Replaces a damaged file of frames, if all batches are intact. Otherwise their repair writes new frames.</summary>
    /// <param name="walk">A walk from the segment's start.</param>
    /// <param name="logStart">Nothing repairs the offsets below it, so they become a hole.</param>
    public static bool TryRebuildFrames(this LogSegment segment, BatchWalk walk, Offset logStart, Action<OffsetRange> corrupt)
    {
        var rebuilt = segment.BeginFrames();
        try
        {
            for (var isFound = true; isFound;)
            {
                isFound = walk.MoveNext();
                if (!walk.Gap.IsEmpty && walk.Gap.To > logStart)
                {
                    corrupt(walk.Gap);
                    return false;
                }
                if (walk.SkippedBytes > 0) rebuilt.AddHole(walk.SkippedBytes, walk.Gap.To, aborts: 0);
                if (isFound) rebuilt.Add(StagedBatch.Of(walk.Header, walk.Bytes), walk.Frame.WrittenMs);
            }
            rebuilt.SkipTo(segment.EndOffset);
            rebuilt.Publish();
            rebuilt.WriteOut();
            rebuilt.Shared.Shorten(FrameFile.BytesOf(rebuilt.View.Count));
            segment.ReplaceFrames(rebuilt);
            return true;
        }
        finally
        {
            if (segment.Frames != rebuilt) rebuilt.Shared.Delete();
        }
    }
}
