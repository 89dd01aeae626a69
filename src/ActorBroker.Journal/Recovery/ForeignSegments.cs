using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Journal.Recovery;

/// <summary>Segments of another log that are in a log's folder. The manifest has no digest for an unsealed segment, so their batches would
/// pass for the log's own.</summary>
internal static class ForeignSegments
{
    /// <summary>Returns whether a segment's batches match frames that were written for another segment. The label alone proves nothing,
    /// because a misdirected write may have put it there.</summary>
    public static bool IsForeign(LogPlace place, LogSegment segment)
    {
        if (segment.Frames.ForeignLabel is not { } label || !segment.HasFiles) return false;
        using var file = place.Files.Open(segment.Path, LogFileMode.ReadExisting);
        var frames = new FrameFile(
            place.Files, segment.Frames.Shared.Path, label, segment.BaseOffset, new(0, Frame.Empty(segment.BaseOffset, 0)));
        using var shared = frames.Shared;
        using (var stored = place.Files.Open(shared.Path, LogFileMode.ReadExisting)) frames.Load(stored.LengthBytes);
        using var walk = new BatchWalk(file, new(frames.View.Last), LeaderEpochs.Empty);
        return walk.MoveNext();
    }

    /// <summary>Moves their files to a new stray folder, because they may be the only copy of that other log.</summary>
    public static void MoveOut(LogPlace place, IReadOnlyList<SegmentId> segments, ILogger logger)
    {
        var parent = Path.GetDirectoryName(place.Directory)!; // A log's folder is never a root.
        var stray = new PartitionFolders(place.Files, parent).FreePath(id => PartitionFolderName.OfStray(place.Partition, id), "foreign");
        place.Files.CreateDirectory(stray);
        place.Files.FlushDirectory(parent);
        // The batches go first. Without their frames, nothing would show that they are foreign.
        foreach (var suffix in SegmentName.OfSegment)
        {
            foreach (var name in segments.Select(id => SegmentName.Of(id, suffix)))
                if (Path.Combine(place.Directory, name) is var path && place.Files.FileExists(path))
                    place.Files.Rename(path, Path.Combine(stray, name));
            place.Files.FlushDirectory(stray);
            place.Files.FlushDirectory(place.Directory);
        }
        Log.ForeignSegments(logger, place.Directory, stray);
    }
}
