using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Brokers;

/// <summary>The records of a replica's files that a read_committed consumer gets. Strings have one character for each byte.</summary>
internal sealed class CommittedLog
{
    private readonly List<Entry> _committed = [];
    private readonly SortedDictionary<long, List<Entry>> _open = [];
    private readonly List<byte[]> _bytes = [];

    public sealed record Entry(Offset Offset, Epoch Epoch, string Key, string? Value);

    /// <exception cref="InvalidDataException">A segment is corrupt.</exception>
    public CommittedLog(SimulatedBroker broker, TopicPartition partition)
    {
        foreach (var batch in LiveSegment.BatchesOf(broker, partition)) Add(batch.Header, batch.Bytes);
    }

    /// <param name="end">Compaction may have removed the batches just before this offset.</param>
    /// <exception cref="InvalidDataException">A batch is corrupt.</exception>
    public CommittedLog(byte[] batches, Offset end)
    {
        foreach (var batch in new RecordBatches(batches))
        {
            if (!RecordBatchHeader.IsWholeBatch(batch.Bytes)) throw new InvalidDataException($"The batch after offset {End} is corrupt.");
            Add(batch.Header, batch.Bytes.ToArray());
        }
        End = end;
    }

    /// <summary>The records of the transactions that have no marker.</summary>
    public IEnumerable<Entry> Undecided => _open.Values.SelectMany(entries => entries);

    /// <summary>The producers whose last transaction has no marker.</summary>
    public IEnumerable<long> OpenTransactions => _open.Keys;

    /// <summary>The headers of all batches, for the trace of a failure.</summary>
    public List<string> Batches { get; } = [];

    /// <summary>All batches, with the type of each control batch.</summary>
    public List<(RecordBatchHeader Header, ControlRecordType? Marker)> Stored { get; } = [];

    /// <summary>The offset after the last batch, or zero if there is none.</summary>
    public Offset End { get; private set; }

    public IReadOnlyList<Entry> Entries => _committed;

    public IEnumerable<string?> Values => _committed.Select(entry => entry.Value);

    /// <summary>The last value of each key that is not deleted.</summary>
    public SortedDictionary<string, string> Table()
    {
        var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (_, _, key, value) in _committed.OrderBy(entry => entry.Offset))
            if (value is null) table.Remove(key);
            else table[key] = value;
        return table;
    }

    /// <summary>Returns the log as it was when it ended at a batch boundary.</summary>
    public CommittedLog Before(Offset end) =>
        new([.. _bytes.Take(Stored.Count(batch => batch.Header.BaseOffset < end)).SelectMany(bytes => bytes)], end);

    private void Add(RecordBatchHeader header, byte[] batch)
    {
        _bytes.Add(batch);
        End = header.NextOffset;
        Stored.Add((header, header.Attributes.IsControl ? ControlRecord.Of(batch)?.Type : null));
        Batches.Add(FormattableString.Invariant($"{header.BaseOffset}-{header.LastOffset} of {header.ProducerId}/{header.ProducerEpoch}: ")
            + (header.Attributes.IsControl
                ? $"{ControlRecord.Of(batch)?.Type}" : FormattableString.Invariant($"{header.RecordCount} records")));
        if (header.Attributes.IsControl)
        {
            if (_open.Remove(header.ProducerId, out var ended) && ControlRecord.Of(batch) is { Type: ControlRecordType.Commit })
                _committed.AddRange(ended);
            return;
        }
        if (header.Attributes.IsTransactional) _open.TryAdd(header.ProducerId, []);
        var entries = header.Attributes.IsTransactional ? _open[header.ProducerId] : _committed;
        using var records = RecordBatchReader.Open(batch, maxDecompressedBytes: 1 << 20);
        foreach (var record in records)
            entries.Add(new(
                record.Offset, header.LeaderEpoch, record.HasKey ? Encoding.Latin1.GetString(record.Key) : "",
                record.HasValue ? Encoding.Latin1.GetString(record.Value) : null));
    }
}
