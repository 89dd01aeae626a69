using System.Globalization;
using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Transactions;

public sealed class TransactionTests
{
    private static readonly LogConfig Small = new() { SegmentBytes = 600 };

    /// <summary>A consumer with isolation level read_committed, which skips records as clients do, reads what was committed, whatever
    /// happened to the log.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Consumers_read_only_committed_records_before_the_last_stable_offset() => ForAnySeed(ReadsOnlyCommitted);

    /// <summary>Recovery empties the index, the process is killed, the next one stops cleanly, and a power cut brings back the
    /// entries.</summary>
    [Fact]
    public void Aborted_transactions_that_were_lost_do_not_hide_later_records_at_their_offsets() => ReadsOnlyCommitted(1364681753);

    /// <summary>Recovery drops segments, new records fill the gap before them, and a power cut undoes the renaming of their
    /// files.</summary>
    [Fact]
    public void Segments_that_recovery_has_dropped_do_not_return() => ReadsOnlyCommitted(1671556428);

    /// <summary>A process is killed after closing a segment, the next one flushes the log, and the power is cut.</summary>
    [Fact]
    public void A_flush_includes_the_aborted_transactions_that_an_earlier_process_has_written() => ReadsOnlyCommitted(1637141067);

    private static void ReadsOnlyCommitted(int seed)
    {
        var random = new Random(seed);
        var disk = new TestDisk();
        var log = disk.Open(Small);
        var model = new Model();
        for (var step = 0; step < 60; step++)
        {
            var producer = random.Next(1, 5);
            switch (random.Next(10))
            {
                case < 6: model.Produce(log, producer); break;
                case < 8: model.End(log, producer, commits: random.Next(2) == 0); break;
                case 8: model.ProducePlain(log); break;
                default:
                    if (random.Next(2) == 0) log.Flush();
                    if (random.Next(2) == 0) log.Close(clean: true);
                    else log.Dispose();
                    if (random.Next(2) == 0) disk.Files.CutPower(random);
                    log = disk.Open(Small, log.Checkpoint);
                    model.Truncate(log.LogEndOffset); // The power cut may have lost unflushed records.
                    break;
            }
        }
        Assert.Equal(model.LastStable(log), LastStable(log));
        Assert.Equal(model.Committed(LastStable(log)), ReadCommitted(log, maxBytes: random.Next(100, 2000)));

        var end = new Offset(random.NextInt64(log.LogEndOffset.Value + 1));
        model.Truncate(log.TruncateTo(end, TestBatch.Time));
        for (var producer = 1; producer < 5; producer++) model.End(log, producer, commits: random.Next(2) == 0);
        Assert.Equal(log.LogEndOffset, LastStable(log));
        Assert.Equal(model.Committed(log.LogEndOffset), ReadCommitted(log, maxBytes: 500));
        log.Dispose();
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Compaction_keeps_the_last_committed_record_of_each_key() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var config = Small with { CleanupCompact = true, CleanupDelete = false, MinCleanableDirtyRatio = 0, DeleteRetentionMs = 1000 };
        using var log = new TestDisk().Open(config);
        var model = new Model();
        for (var (step, now) = (0, TestBatch.Time); step < 100; step++, now += 100)
        {
            var producer = random.Next(1, 4);
            switch (random.Next(10))
            {
                case < 6: model.Produce(log, producer); break;
                case < 9: model.End(log, producer, commits: random.Next(2) == 0); break;
                default:
                    log.Commit();
                    log.Compact(now, maxKeyBytes: random.Next(2) == 0 ? 100 : 1 << 20);
                    break;
            }
        }
        Assert.Equal(LastValues(model.Committed(LastStable(log))), LastValues(ReadCommitted(log, maxBytes: 1000)));
    });

    [Fact]
    public void Markers_disappear_some_time_after_the_records_of_their_transactions()
    {
        var config = Small with { CleanupCompact = true, CleanupDelete = false, MinCleanableDirtyRatio = 0 };
        using var log = new TestDisk().Open(config);
        var model = new Model();
        for (var i = 0; i < 50; i++)
        {
            model.Produce(log, 1, key: "a");
            model.End(log, 1, commits: i % 3 != 0);
        }
        log.Commit();
        Assert.True(log.Compact(TestBatch.Time));
        Assert.InRange(Markers(log), 45, 50);
        for (var i = 0; i < 10; i++) model.ProducePlain(log, key: "b");
        log.Commit();
        Assert.True(log.Compact(TestBatch.Time + config.DeleteRetentionMs + 1));
        Assert.InRange(Markers(log), 1, 20); // Of the last committed transaction, and at the ends of segments.
    }

    /// <summary>Otherwise the compaction removed all later records of the producer.</summary>
    [Fact]
    public void An_aborted_transaction_ends_at_its_marker_even_if_retention_deletes_the_marker_during_the_compaction()
    {
        var transactions = new CompactedTransactions([new(1, FirstOffset: new(10), LastOffset: new(20), LastStableOffset: new(21))]);
        var batch = TestBatch.Header(CompactionKit.Batch(
            new RecordBatchOptions { ProducerId = 1, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true }, ("a", "1")));
        Assert.True(transactions.IsAborted(batch with { BaseOffset = new(19) }));
        Assert.False(transactions.IsAborted(batch with { BaseOffset = new(30) }));
    }

    /// <summary>Otherwise the consumer got the aborted records of the old segment, and the index of the new one, which does not know
    /// them.</summary>
    [Fact]
    public void A_compaction_during_a_read_does_not_reveal_aborted_records()
    {
        var disk = new TestDisk();
        using var log = disk.Open(Small with { CleanupCompact = true, CleanupDelete = false, MinCleanableDirtyRatio = 0 });
        var model = new Model();
        for (var i = 0; i < 20; i++)
        {
            model.Produce(log, 1, key: $"{i}");
            model.End(log, 1, commits: i % 2 == 0);
        }
        log.Commit();
        disk.Files.WatchReads(_ =>
        {
            disk.Files.Watch = null;
            Assert.True(log.Compact());
        });
        Assert.Equal(model.Committed(log.LogEndOffset), ReadCommitted(log, maxBytes: 1000));
        Assert.Null(disk.Files.Watch);
    }

    private static int Markers(PartitionLog log) => log.ReadAll().Count(batch => TestBatch.Header(batch).Attributes.IsControl);

    private static Offset LastStable(PartitionLog log) =>
        log.FirstOpenTransaction is { IsNone: false } open ? open : log.LogEndOffset;

    private static Dictionary<string, string> LastValues(IEnumerable<(long Offset, string Key, string Value)> records)
    {
        var values = new Dictionary<string, string>();
        foreach (var (_, key, value) in records) values[key] = value;
        return values;
    }

    internal static List<(long Offset, string Key, string Value)> ReadCommitted(PartitionLog log, int maxBytes)
    {
        var found = new List<(long, string, string)>();
        var stable = LastStable(log);
        for (var next = log.LogStartOffset; next < stable;)
        {
            Assert.True(log.TryReadCommitted(next, stable, maxBytes, minOneBatch: true, out var range, out var transactions));
            using var reading = range;
            Assert.False(range.IsEmpty);
            var aborted = new Queue<AbortedTransaction>(transactions);
            var aborting = new HashSet<long>();
            foreach (var (header, bytes) in TestBatch.Split(range.ToArray()))
            {
                next = header.NextOffset;
                while (aborted.TryPeek(out var first) && first.FirstOffset <= header.LastOffset) aborting.Add(aborted.Dequeue().ProducerId);
                if (header.Attributes.IsControl)
                {
                    if (ControlRecord.Of(bytes) is { Type: ControlRecordType.Abort }) aborting.Remove(header.ProducerId);
                    continue;
                }
                if (header.Attributes.IsTransactional && aborting.Contains(header.ProducerId)) continue;
                using var records = RecordBatchReader.Open(bytes, int.MaxValue);
                foreach (var record in records)
                    found.Add((record.Offset.Value, Encoding.UTF8.GetString(record.Key), Encoding.UTF8.GetString(record.Value)));
            }
        }
        return found;
    }

    /// <summary>What was written, as a list.</summary>
    private sealed class Model
    {
        private readonly List<Entry> _entries = [];
        private readonly Dictionary<int, int> _sequences = [];
        private int _values;

        private sealed record Entry(long Offset, int Producer, string? Key, string Value)
        {
            /// <summary>Null: the transaction is open.</summary>
            public bool? IsCommitted { get; set; }
        }

        public void Produce(PartitionLog log, int producer, string? key = null)
        {
            var sequence = _sequences.GetValueOrDefault(producer);
            _sequences[producer] = sequence + 1;
            Append(log, producer, key, new() { ProducerId = producer, ProducerEpoch = 0, BaseSequence = sequence, IsTransactional = true });
        }

        public void ProducePlain(PartitionLog log, string? key = null) => Append(log, 0, key, RecordBatchOptions.Default);

        public void End(PartitionLog log, int producer, bool commits)
        {
            var type = commits ? ControlRecordType.Commit : ControlRecordType.Abort;
            var marker = log.Append(new ControlRecord(type, 3).ToBatch(TestBatch.Time, producer, producerEpoch: 0));
            foreach (var entry in _entries.Where(entry => entry.Producer == producer)) entry.IsCommitted ??= commits;
            _entries.Add(new Entry(marker.BaseOffset.Value, producer, null, commits ? "commit" : "abort") { IsCommitted = false });
        }

        /// <summary>The transactions whose markers are truncated are open again.</summary>
        public void Truncate(Offset end)
        {
            foreach (var marker in _entries.Where(entry => entry.Key is null && entry.Offset >= end.Value).ToList())
            {
                var previous = _entries.LastOrDefault(
                    entry => entry.Key is null && entry.Producer == marker.Producer && entry.Offset < marker.Offset)?.Offset ?? -1;
                foreach (var entry in _entries)
                    if (entry.Producer == marker.Producer && entry.Offset > previous && entry.Offset < marker.Offset)
                        entry.IsCommitted = null;
            }
            _entries.RemoveAll(entry => entry.Offset >= end.Value);
        }

        public Offset LastStable(PartitionLog log) =>
            new(_entries.FirstOrDefault(entry => entry.IsCommitted is null)?.Offset ?? log.LogEndOffset.Value);

        public List<(long Offset, string Key, string Value)> Committed(Offset before) =>
            [.. _entries.Where(entry => entry is { IsCommitted: true, Key: not null } && entry.Offset < before.Value)
                .Select(entry => (entry.Offset, entry.Key!, entry.Value))];

        private void Append(PartitionLog log, int producer, string? key, RecordBatchOptions options)
        {
            var value = (++_values).ToString(CultureInfo.InvariantCulture);
            key ??= $"key-{_values % 7}";
            var appended = log.Append(CompactionKit.Batch(options, (key, value)));
            _entries.Add(new Entry(appended.BaseOffset.Value, producer, key, value) { IsCommitted = producer == 0 ? true : null });
        }
    }
}
