using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Journal.Keys;

/// <summary>One answer to <see cref="ReadKeyRequest"/>: finds the key's batches by the index, and copies the key's records from
/// them.</summary>
internal sealed class KeyRead(PartitionLog log, SegmentList segments, ReadKeyRequest request, Offset start, Offset end) : IDisposable
{
    /// <summary>A few records may lie in large batches. When an answer has cost this many bytes, the client must ask for the
    /// rest.</summary>
    private const int MaxScannedBytes = 16 << 20;

    /// <summary>Reading a batch costs at least as much as this many bytes.</summary>
    private const int BatchCostBytes = 1024;

    /// <summary>Records with more bytes keep their batch's codec. An answer waits in memory for its client, and a few kilobytes in the log
    /// may have megabytes without compression.</summary>
    private const int MaxPlainBytes = 1 << 20;

    private const int EntriesAtOnce = 1024;

    private readonly KeySearch _search = new(segments, KeyCondition.HashOf(request.RecordKey), start, end);
    private readonly BatchReader _reader = new(BatchCostBytes);
    private readonly RecordBatchRewriter _rewriter = new();
    private readonly PooledBuffer _output = new();
    private long _scannedBytes;

    /// <summary>True if the answer depends on which transactions were aborted.</summary>
    public bool HasUsedTransactionIndexes { get; private set; }

    public ReadKeyResponse Run()
    {
        var isNumbered = request.FromSequence > 0;
        var state = _search.StateDownTo(isNumbered ? request.FromSequence - 1 : long.MaxValue, out var firstSegment);
        var from = Offset.Max(Offset.Max(request.FromOffset, start), isNumbered ? segments.All[firstSegment].BaseOffset : start);
        var next = request.MaxBytes <= 0 ? end
            : request.FromSequence == ReadKeyRequest.LastRecord ? CopyLast(from)
            : CopyFrom(from, isNumbered ? Math.Max(request.FromSequence, state.DeletedTo + 1) : 0);
        if (next.IsNone) return new(ErrorCode.InvalidRequest,
            "Too many of the key's most recent records were aborted. Read all of its records instead.");
        return new(ErrorCode.None)
        {
            LastSequence = state.Last,
            DeletedTo = state.DeletedTo,
            EndOffset = end,
            NextOffset = next,
            Records = _output.WrittenSpan.ToArray(),
        };
    }

    public void Dispose()
    {
        _reader.Dispose();
        _rewriter.Dispose();
        _output.Dispose();
    }

    /// <returns>The offset at which the next request continues.</returns>
    private Offset CopyFrom(Offset from, long sequence)
    {
        for (var i = segments.IndexOf(from); i < segments.Count && from < end;)
        {
            var segment = segments.All[i];
            var entries = _search.First(segment, from, sequence, EntriesAtOnce);
            foreach (var entry in entries)
            {
                if (segment.BaseOffset + entry.OffsetDelta < from) continue; // The last batch had this record too.
                if (_output.Length >= request.MaxBytes || _scannedBytes >= MaxScannedBytes) return from;
                from = Copy(segment, entry, sequence).To;
            }
            if (entries.Count < EntriesAtOnce) i++;
        }
        return end;
    }

    /// <returns>The end, or none if the search has cost too much.</returns>
    private Offset CopyLast(Offset from)
    {
        var before = end;
        for (var i = segments.Count - 1; i >= 0 && _output.Length == 0;)
        {
            if (_scannedBytes >= MaxScannedBytes) return Offset.None;
            var segment = segments.All[i];
            if (_search.Last(segment, before) is not { } entry) i--;
            else if (segment.BaseOffset + entry.OffsetDelta < from) break;
            else before = Copy(segment, entry, sequence: 0).From; // It copies nothing from an aborted batch.
        }
        return end;
    }

    /// <summary>Copies the key's records in the entry's batch, from the entry's record on.</summary>
    /// <returns>The offsets from the batch's start to the last record that was checked.</returns>
    /// <exception cref="LogStorageException">The batch is corrupt.</exception>
    private OffsetRange Copy(LogSegment segment, KeyEntry entry, long sequence)
    {
        var first = segment.BaseOffset + entry.OffsetDelta;
        if (BatchReader.HeaderAt(segment, entry.Position) is { Attributes.IsTransactional: true } known && IsHidden(known))
            return new(known.BaseOffset, known.NextOffset);
        long position = entry.Position;
        using var records = RecordBatchReader.Open(_reader.Read(segment, ref position, Offset.Zero), BatchCleaner.MaxDecompressedBytes);
        var header = records.Header;
        var count = 0;
        var last = first;
        _scannedBytes += BatchCostBytes;
        _rewriter.Begin(header);
        foreach (var record in records)
        {
            _scannedBytes += record.Length + 8;
            if (record.Offset < first || !record.HasKey) continue;
            if (!record.Key.SequenceEqual(request.RecordKey)) continue;
            last = record.Offset;
            if (sequence > 0 && KeyHeaders.OfStored(record, header).Sequence < sequence) continue;
            _rewriter.Keep(record);
            count++;
        }
        if (count > 0) _rewriter.Build(_output, MaxPlainBytes);
        return new(header.BaseOffset, last + 1);
    }

    private bool IsHidden(RecordBatchHeader batch)
    {
        _scannedBytes += BatchCostBytes;
        if (request.IsolationLevel != IsolationLevel.ReadCommitted) return false;
        HasUsedTransactionIndexes = true;
        return log.AbortedBetween(segments, batch.BaseOffset, batch.NextOffset).Any(each => each.ProducerId == batch.ProducerId);
    }
}
