using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Frames;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Retention;

/// <summary>Recognizes the log of a dead-letter topic. Any application can make one, so only its records show what it is.</summary>
internal static class DeadLetterProbe
{
    /// <summary>Returns whether the first record of the first or the last segment is a dead letter.</summary>
    /// <exception cref="IOException">The disk can't be read.</exception>
    public static bool HasDeadLetters(this PartitionLog log) =>
        BeginsWithOne(log, log.Segments.All[0]) || BeginsWithOne(log, log.Segments.Active);

    private static bool BeginsWithOne(PartitionLog log, Segments.LogSegment segment)
    {
        try
        {
            using var batches = segment.Walk(FrameKey.Start, log.Epochs, neededBytes: 0);
            while (batches.MoveNext())
            {
                if (batches.Header.Attributes.IsControl) continue;
                using var records = RecordBatchReader.Open(batches.Bytes, BatchCleaner.MaxDecompressedBytes);
                foreach (var record in records) return DeadLetterInfo.IsDeadLetter(record);
            }
            return false;
        }
        catch (RecordFormatException)
        {
            return false; // Nothing could redrive such a record either.
        }
    }
}
