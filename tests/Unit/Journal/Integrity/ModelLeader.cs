using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>An intact log with random records and transactions, and a list of what it was given.</summary>
internal sealed class ModelLeader(LogConfig config, Random random) : IDisposable
{
    public const int Keys = 8;
    public const int MaxRecords = 2;

    private readonly List<KeyedRecord> _records = [];
    private readonly HashSet<Offset> _aborted = [];
    private readonly Dictionary<long, List<Offset>> _open = [];
    private readonly Dictionary<long, int> _sequences = [];

    public PartitionLog Log { get; } = new TestDisk().Open(config);

    public int Epoch { get; set; }

    /// <summary>The number of transactional producers.</summary>
    public int Producers { get; } = random.Next(3);

    /// <summary>The records that every replica must have.</summary>
    public IEnumerable<KeyedRecord> Needed
    {
        get
        {
            var committed = _records.Where(record => IsCommitted(record.Offset));
            var kept = config.CleanupCompact ? committed.GroupBy(record => record.Key).Select(same => same.Last()) : committed;
            return kept.Where(record => record.Offset >= Log.LogStartOffset);
        }
    }

    public bool HasWritten(KeyedRecord record) => _records.Contains(record);

    public bool IsCommitted(Offset offset) => !_aborted.Contains(offset) && !_open.Values.Any(open => open.Contains(offset));

    /// <summary>Appends a marker or a batch. Most batches have the same size, so that one fits the place of another.</summary>
    public void Append()
    {
        var producer = random.Next(-1, Producers);
        if (random.Next(2) == 0 && _open.Remove(producer, out var ended))
        {
            var type = random.Next(2) == 0 ? ControlRecordType.Abort : ControlRecordType.Commit;
            if (type == ControlRecordType.Abort) _aborted.UnionWith(ended);
            Log.Append(new ControlRecord(type, 0).ToBatch(TestBatch.Time, producer, producerEpoch: 0), Epoch);
        }
        else AppendRecords(producer, random.Next(5) == 0 ? MaxRecords : 1);
        Log.Commit();
    }

    public void Dispose() => Log.Dispose();

    private void AppendRecords(long producer, int count)
    {
        var records = Enumerable.Range(0, count)
            .Select(i => new KeyedRecord(Log.LogEndOffset + i, $"{random.Next(Keys)}", $"{Log.LogEndOffset.Value + i:D4}")).ToList();
        var options = RecordBatchOptions.Default;
        if (producer >= 0)
        {
            var sequence = _sequences.GetValueOrDefault(producer);
            options = new() { ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = true };
            _sequences[producer] = sequence + count;
            _open[producer] = [.. _open.GetValueOrDefault(producer, []), .. records.Select(record => record.Offset)];
        }
        Log.Append(CompactionKit.Batch(options, [.. records.Select(record => (record.Key, record.Value))]), Epoch);
        _records.AddRange(records);
    }
}
