using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Journal.Segments;

/// <summary>Writes a segment that will replace others, for compaction and repair. One thread at a time.</summary>
/// <remarks>The files mean nothing until a manifest lists them, so a crash needs no cleanup but their removal.</remarks>
/// <param name="truncations">The log's count when the work began.</param>
internal sealed class SegmentWriter(PartitionLog log, Offset baseOffset, int truncations, long nowMs) : IDisposable
{
    /// <summary>Stands in the place of offsets that stay corrupt, so that they never look like a gap that compaction has left.</summary>
    private static readonly byte[] Unrepaired = [.. Enumerable.Repeat(byte.MaxValue, RecordBatchHeader.SizeBytes)];

    private readonly PooledBuffer _output = new();

    public LogSegment Segment { get; } = log.Local.CreateReplacement(baseOffset, nowMs);

    public int BufferedBytes => _output.Length;

    /// <param name="abortAt">Returns the transaction of the abort marker at an offset, or null if it is unknown.</param>
    /// <param name="writtenMs">When the batches were first appended. Retention counts from then.</param>
    public void Add(ReadOnlySpan<byte> batches, Func<Offset, Abort?> abortAt, long writtenMs)
    {
        Reserve(batches.Length);
        foreach (var batch in new RecordBatches(batches))
        {
            var staged = StagedBatch.Of(batch.Header, batch.Bytes);
            Segment.Add(staged, staged.IsAbort ? abortAt(staged.LastOffset) : null, writtenMs);
        }
        _output.Write(batches);
    }

    /// <inheritdoc cref="LogSegment.AddHole"/>
    public void AddHole(Offset to, IReadOnlyList<Abort> aborts, bool hasAllAborts)
    {
        Reserve(Unrepaired.Length);
        Segment.AddHole(Unrepaired.Length, to, aborts, hasAllAborts);
        _output.Write(Unrepaired);
    }

    public void WriteOut()
    {
        if (_output.Length == 0) return;
        Segment.LogFile.Write(_output.WrittenSpan, Segment.SizeBytes);
        Segment.Frames.Publish();
        _output.Clear();
    }

    /// <summary>Makes the segment durable. Its mark then shows that it is complete.</summary>
    /// <param name="end">The end of the segments that it replaces.</param>
    public void Finish(Offset end)
    {
        WriteOut();
        Segment.Frames.SkipTo(end);
        Segment.Frames.Publish();
        Segment.WriteOut();
        Segment.Resume();
        var flush = new PendingFlush(log.Files, log.Directory, end)
        {
            FlushesNames = true,
            Marked = Segment.Frames,
            ClosesSegment = true,
            Truncations = truncations,
        };
        Segment.FlushIn(flush, isClosed: true);
        flush.Run();
    }

    public void Dispose() => _output.Dispose();

    /// <summary>A producer may have compressed its batches better, and another replica may have compacted them less.</summary>
    private void Reserve(int bytes)
    {
        if (Segment.SizeBytes + _output.Length + bytes > int.MaxValue)
            throw new LogStorageException(
                LogStorageFailure.Corrupt, Segment.Path, $"Rewritten segment '{Segment.Path}' would exceed 2 GiB.");
    }
}
