using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Positions;

/// <summary>One read of a log in memory, which may have gaps between its batches.</summary>
internal sealed class TestPull(byte[] log, Offset end, Offset from, int maxBatches = int.MaxValue) : IPulledRecords
{
    private Offset _position = from;

    public Offset From { get; } = from;

    public Offset HighWatermark => end;

    public Offset LastStable => end;

    public bool IsAtEnd => _position >= end;

    /// <summary>Makes a log with batches of one to five records, and with gaps as markers leave them.</summary>
    /// <param name="offsets">Gets the offsets of the records.</param>
    public static byte[] LogOf(Random random, SortedSet<long> offsets)
    {
        List<byte> log = [];
        for (long next = random.Next(3); next < 50; next += random.Next(3))
        {
            using var batch = new RecordBatchBuilder(new() { BaseOffset = new(next) });
            for (var count = random.Next(1, 6); count > 0 && offsets.Add(next++); count--) batch.Append(0, OptionalBytes.Null, new byte[1]);
            log.AddRange(batch.Build());
        }
        return [.. log];
    }

    public Offset VisitRecords(IRecordVisitor visitor)
    {
        foreach (var bytes in Batches())
        {
            using var records = RecordBatchReader.Open(bytes, 0);
            foreach (var record in records)
                if (record.Offset >= From && !visitor.TryTake(record, CompressionCodec.None)) return record.Offset;
        }
        return _position;
    }

    public Offset VisitBatches(Action<RecordBatchHeader> visitor)
    {
        foreach (var bytes in Batches())
            foreach (var batch in new RecordBatches(bytes)) visitor(batch.Header);
        return _position;
    }

    private IEnumerable<byte[]> Batches()
    {
        List<(byte[] Bytes, Offset Next)> rest = [];
        foreach (var batch in new RecordBatches(log))
            if (batch.Header.NextOffset > From) rest.Add((batch.Bytes.ToArray(), batch.Header.NextOffset));
        foreach (var (bytes, next) in rest.Take(maxBatches))
        {
            _position = next;
            yield return bytes;
        }
        if (rest.Count <= maxBatches) _position = Offset.Max(_position, end);
    }
}
