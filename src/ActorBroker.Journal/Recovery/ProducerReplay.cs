using ActorBroker.Journal.Files;
using ActorBroker.Journal.Producers;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Recovery;

/// <summary>Rebuilds the producer states of a log from the newest snapshot and the headers of the batches after it.</summary>
internal static class ProducerReplay
{
    /// <param name="unindexedFrom">The segments from this offset on have lost their index of aborted transactions, which is built
    /// again.</param>
    public static void Run(
        ProducerSnapshots snapshots, SegmentList segments, Offset logEnd, ProducerStates into, long nowMs, Offset? unindexedFrom = null)
    {
        var from = snapshots.LoadNewest(unindexedFrom ?? logEnd, into, nowMs);
        if (from >= logEnd) return;
        Span<byte> buffer = stackalloc byte[BatchCursor.BufferBytes];
        for (var i = segments.IndexOf(from); i < segments.Count; i++)
        {
            var segment = segments.All[i];
            var file = segment.Acquire();
            try
            {
                var end = segment.SizeBytes;
                if (!segment.TryFind(file, from, end, out var first)) continue;
                var batches = new BatchCursor(file, first.Position, end, buffer);
                // The log does not have the time of each append, and timestamps are the producer's. The last write is never too early.
                var seenMs = Math.Min(segment.LastWriteMs, nowMs);
                while (batches.MoveNext())
                {
                    var marker = batches.Header.Attributes.IsControl ? ReadMarker(file, batches) : null;
                    var aborted = into.Update(batches.Header, seenMs, marker);
                    if (aborted is { } transaction && transaction.LastOffset >= unindexedFrom) segment.AddAborted(transaction);
                }
                if (unindexedFrom is not null) segment.Aborted?.File.WriteOut();
            }
            finally
            {
                segment.Release();
            }
        }
    }

    private static ControlRecord? ReadMarker(ILogFile file, in BatchCursor at)
    {
        var batch = new byte[at.Header.TotalBytes];
        file.Read(batch, at.Position);
        return ControlRecord.Of(batch);
    }
}
