using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Segments;

namespace ActorBroker.Server.Commands.Dumping;

/// <summary>Prints the files that describe a partition's batches.</summary>
internal sealed class EntryPrinter(Output output)
{
    private const string CorruptFile = "the file is corrupt or incomplete, or belongs to another partition";

    private readonly PhysicalFileSystem _files = PhysicalFileSystem.Instance;

    /// <returns>False if a frame is corrupt, or the segment beside the file does not match it.</returns>
    public bool WriteFrames(string file)
    {
        var log = Path.ChangeExtension(file, SegmentName.Log);
        using var segment = File.Exists(log) ? _files.Open(log, LogFileMode.ReadExisting) : null;
        var isSound = true;
        foreach (var entry in SegmentDump.Frames(_files, file))
        {
            if (entry is not { } frame)
            {
                isSound = Error("the frame is corrupt");
                continue;
            }
            output.Fields(
                "",
                ("offset", frame.From.Value),
                ("nextOffset", frame.To.Value),
                ("position", frame.Start),
                ("size", frame.End - frame.Start),
                ("batches", frame.Count),
                ("leaderEpoch", frame.Epoch.Value),
                ("maxTimestamp", frame.MaxTimestampMs));
            foreach (var range in segment is null ? [] : SegmentDump.Mismatches(segment, frame))
            {
                output.Fields("", ("mismatch", $"offsets {range} are corrupt or missing in the segment"));
                isSound = false;
            }
        }
        return isSound;
    }

    /// <returns>False if an entry is corrupt.</returns>
    public bool WriteAborts(string file)
    {
        var isSound = true;
        foreach (var entry in SegmentDump.Aborts(_files, file))
        {
            if (entry?.Transaction is not { } aborted) isSound = Error("the entry is corrupt");
            else
                output.Fields(
                    "",
                    ("producerId", aborted.ProducerId),
                    ("firstOffset", aborted.FirstOffset.Value),
                    ("lastOffset", aborted.LastOffset.Value),
                    ("lastStableOffset", aborted.LastStableOffset.Value));
        }
        return isSound;
    }

    /// <returns>False if the file is corrupt.</returns>
    public bool WriteManifest(string file)
    {
        if (SegmentDump.Manifest(_files, file) is not { } manifest) return Error(CorruptFile);
        output.Fields(
            "",
            ("topicId", manifest.TopicId.ToString()),
            ("logStartOffset", manifest.Checkpoint.LogStart.Value),
            ("cleanedUpTo", manifest.CleanedUpTo.Value));
        foreach (var (epoch, start) in manifest.Epochs.Entries)
            output.Fields("", ("leaderEpoch", epoch.Value), ("startOffset", start.Value));
        foreach (var (id, frames) in manifest.Segments)
        {
            var name = SegmentName.Of(id, SegmentName.Log);
            if (frames is null) output.Fields("", ("segment", name));
            else output.Fields("", ("segment", name), ("size", frames.Last.End), ("nextOffset", frames.Last.To.Value));
        }
        return true;
    }

    /// <returns>False if the file is damaged.</returns>
    public bool WriteProducers(string file)
    {
        if (SegmentDump.Producers(_files, file) is not { } producers) return Error(CorruptFile);
        foreach (var producer in producers)
            output.Fields(
                "",
                ("producerId", producer.ProducerId),
                ("producerEpoch", producer.ProducerEpoch),
                ("coordinatorEpoch", producer.CoordinatorEpoch),
                ("currentTxnFirstOffset", producer.OpenTransaction.Value),
                ("lastTimestamp", producer.TimestampMs),
                ("lastSequence", producer.LastSequence),
                ("lastOffset", producer.LastOffset.Value),
                ("offsetDelta", producer.OffsetDelta));
        return true;
    }

    private bool Error(string text)
    {
        output.Fields("", ("error", text));
        return false;
    }
}
