using System.Runtime.InteropServices;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Segments;

/// <summary>Batches that have their offsets in a log but are not written yet.</summary>
internal sealed class StagedBatches(Offset logEnd)
{
    private readonly List<ReadOnlyMemory<byte>> _bytes = [];
    private readonly List<StagedBatch> _batches = [];

    /// <summary>For each batch that starts a segment, the state of the producers before it.</summary>
    private readonly Queue<IReadOnlyList<ProducerSnapshotEntry>> _snapshots = new();
    private readonly Queue<Abort?> _aborts = new();
    private SegmentFill _fill;

    /// <summary>The offset that the next staged record gets.</summary>
    public Offset EndOffset { get; private set; } = logEnd;

    public int Count => _batches.Count;

    /// <summary>The log's epochs before the first of the batches.</summary>
    public LeaderEpochs EpochsBefore { get; set; } = LeaderEpochs.Empty;

    /// <summary>One of the batches starts a new segment.</summary>
    public bool StartsSegment => _snapshots.Count > 0;

    /// <summary>A batch is of an idempotent producer.</summary>
    public bool HaveProducers { get; private set; }

    public StagedBatch this[int index] => _batches[index];

    /// <param name="placed">The header with the offset and epoch that the batch has in the log.</param>
    /// <param name="producers">The state of the producers before the batch. The call updates it.</param>
    public void Add(
        ReadOnlyMemory<byte> bytes, in RecordBatchHeader placed, LogSegment active, ProducerLog producers, LogConfig config, long nowMs)
    {
        if (_batches.Count == 0) _fill = active.Fill;
        var batch = StagedBatch.Of(placed, bytes.Span);
        if (_fill.MustRollBefore(batch, config, nowMs))
        {
            // A follower's log has the gaps of a compacted leader. Between two segments a gap would mean that a segment is missing, so the
            // new one starts at the log's end, unless its frames could not have the batch's offset then.
            var start = placed.LastOffset - EndOffset > int.MaxValue ? placed.BaseOffset : EndOffset;
            batch = batch with { SegmentStart = start };
            _snapshots.Enqueue(producers.States.ToSnapshot());
            _fill = SegmentFill.StartingAt(start, nowMs);
        }
        _fill = _fill.With(batch);
        HaveProducers |= placed.HasProducerId;
        _batches.Add(batch);
        _bytes.Add(bytes);
        EndOffset = placed.NextOffset;
        var marker = placed.Attributes.IsControl ? ControlRecord.Of(bytes.Span) : null;
        // A broker whose clock is behind would otherwise expire the producer as soon as its clock is corrected.
        var seenMs = Math.Max(nowMs, placed.MaxTimestampMs);
        var aborted = producers.States.Update(placed, seenMs, marker);
        if (batch.IsAbort) _aborts.Enqueue(producers.IsStale ? null : Abort.Of(placed, aborted));
    }

    /// <summary>Records written batches in their segment.</summary>
    public void AddTo(LogSegment segment, int first, int count, long nowMs)
    {
        foreach (ref readonly var batch in CollectionsMarshal.AsSpan(_batches).Slice(first, count))
            segment.Add(batch, batch.IsAbort ? _aborts.Dequeue() : null, nowMs);
    }

    /// <summary>The producers for the snapshot at the start of the next new segment.</summary>
    public IReadOnlyList<ProducerSnapshotEntry> TakeSnapshot() => _snapshots.Dequeue();

    /// <summary>Writes batches with one call, up to the next one that starts a segment.</summary>
    /// <returns>The number of written batches.</returns>
    public int WriteGroup(int first, ILogFile file, long position)
    {
        var count = 1;
        while (first + count < _batches.Count && _batches[first + count].SegmentStart is null) count++;
        if (count == 1) file.Write(_bytes[first].Span, position);
        else if (count == _batches.Count) file.Write(_bytes, position);
        else file.Write(_bytes.GetRange(first, count), position);
        return count;
    }

    public void Clear(Offset logEnd)
    {
        _batches.Clear();
        _bytes.Clear();
        _snapshots.Clear();
        _aborts.Clear();
        HaveProducers = false;
        EndOffset = logEnd;
    }
}
