using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using ActorBroker.Tests.Unit.Journal.Transactions;
using static ActorBroker.Tests.Unit.Journal.Compaction.CompactionKit;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

/// <summary>The compaction of a queue's log. The key of a record is its priority level.</summary>
public sealed class FinishedRecordsTests
{
    private static readonly LogConfig Queue = new()
    {
        SegmentBytes = 3000,
        RetentionMs = -1,
        FileDeleteDelayMs = 0,
        DeletesConsumed = true,
        CompactsFinished = true,
    };

    private static readonly string Body = new('x', 200);

    private readonly TestDisk _disk = new();

    [Fact]
    public void The_segments_behind_an_unfinished_message_shrink_and_are_merged()
    {
        using var log = Filled(Queue, 201);
        log.Compaction.Finished = Finished(start: 0, (1, 201, 0));
        CompactAll(log);
        Assert.Equal([0, 200], OffsetsOf(log));
        Assert.InRange(log.SegmentCount, 2, 4);
        Assert.Empty(_disk.Names(".deleted"));
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void Nothing_is_removed_unless_the_log_is_of_a_queue_that_deletes_consumed_records(bool isQueue, bool deletesConsumed)
    {
        using var log = Filled(Queue with { CompactsFinished = isQueue, DeletesConsumed = deletesConsumed }, 30);
        log.Compaction.Finished = Finished(start: 0, (1, 30, 0));
        Assert.False(log.Compact());
    }

    [Fact]
    public void A_queue_that_finishes_its_messages_roughly_in_order_is_not_read()
    {
        using var log = Filled(Queue, 30);
        log.Compaction.Finished = Finished(start: 16, (17, 19, 0));
        Assert.False(log.Compact());
    }

    [Fact]
    public void Records_that_have_reused_finished_offsets_in_a_later_epoch_stay()
    {
        using var log = Filled(Queue, 8);
        for (var i = 0; i < 22; i++) log.Append(Batch(("0", Body)), epoch: 1);
        log.Commit();
        log.Compaction.Finished = Finished(start: 0, (1, 30, 0));
        CompactAll(log);
        Assert.Equal([0, .. Enumerable.Range(8, 22)], OffsetsOf(log));
    }

    [Fact]
    public void A_mostly_unfinished_segment_is_read_again_only_after_a_change_and_a_delay()
    {
        using var log = Filled(Queue, 11);
        log.Compaction.Finished = Finished(start: 0, (8, 10, 0));
        Assert.True(log.Compact());
        Assert.Equal(11, log.Records().Count);
        Assert.False(log.Compact(TestBatch.Time + 3_600_000));
        log.Compaction.Finished = Finished(start: 0, (1, 10, 0));
        Assert.False(log.Compact(TestBatch.Time + 999));
        Assert.True(log.Compact(TestBatch.Time + 1000));
        Assert.Equal([0, 10], OffsetsOf(log));
    }

    [Fact]
    public void A_large_active_segment_is_closed_when_it_is_mostly_finished_but_pinned()
    {
        using var log = Filled(Queue with { SegmentBytes = 64 << 20 }, 4000);
        log.Compaction.Finished = Finished(start: 3000, (3001, 4000, 0));
        Assert.False(log.MustRollForCompaction(TestBatch.Time));
        log.Compaction.Finished = Finished(start: 0, (1, 4000, 0));
        log.ApplyRetention(TestBatch.Time);
        log.Commit();
        CompactAll(log);
        Assert.InRange(log.SizeBytes, Body.Length, 1000);
    }

    /// <summary>Random batches, transactions, leader epochs, finished ranges and restarts. The twin log is never compacted.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void A_log_and_its_copy_keep_all_unfinished_records_transactions_producers_and_epochs() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var config = Queue with { SegmentBytes = random.Next(200, 2000), MinCleanableDirtyRatio = random.Next(2) * 0.5 };
        var disk = new TestDisk();
        var log = disk.Open(config);
        using var twin = new TestDisk().Open(config);
        var producers = new Producers(random);
        HashSet<long> removable = [];
        for (var step = 0; step < 8; step++)
        {
            for (var i = random.Next(12); i > 0; i--) producers.Append(log, twin);
            log.Commit();
            twin.Commit();
            var start = random.Next(4);
            var ranges = RandomRanges(random, start, log.LogEndOffset.Value);
            var committed = Read(twin);
            removable.UnionWith(
                from record in committed
                let level = record.Key[0] - '0'
                where record.Offset < start
                    || ranges.Any(each => each.From <= record.Offset && record.Offset < each.To && level >= each.Level)
                select record.Offset);
            log.Compaction.Finished = Finished(start, new Epoch(producers.Epoch), ranges);
            CompactAll(log, TestBatch.Time + (step * 3_600_000L));
            if (random.Next(3) == 0) log = Reopened(log, disk, isClean: random.Next(2) == 0);

            using var copy = new TestDisk().Open(config);
            foreach (var batch in log.ReadAll()) Assert.True(copy.TryStageFromLeader(batch, TestBatch.Time));
            copy.WriteStaged(TestBatch.Time);
            copy.Commit();
            foreach (var replica in (PartitionLog[])[log, copy])
            {
                var found = Read(replica);
                Assert.Equal(committed.Where(record => found.Contains(record) || !removable.Contains(record.Offset)), found);
                Assert.Equal((twin.LogEndOffset, twin.FirstOpenTransaction), (replica.LogEndOffset, replica.FirstOpenTransaction));
                Assert.Equal(twin.Epochs.Entries.ToArray(), replica.Epochs.Entries.ToArray());
                Assert.Equal(NewestBatches(twin), NewestBatches(replica));
                Assert.Empty(replica.Damage.Ranges);
            }
        }

        log.Dispose();
    });

    private static List<(long Offset, string Key, string Value)> Read(PartitionLog log) => TransactionTests.ReadCommitted(log, 500);

    private static IEnumerable<int> OffsetsOf(PartitionLog log) => log.Records().Select(record => (int)record.Offset.Value);

    private static IEnumerable<(long, int, Offset)> NewestBatches(PartitionLog log) => log.Producers.ToSnapshot()
        .GroupBy(entry => entry.ProducerId, (id, entries) => (id, entries.Last().LastSequence, entries.Last().LastOffset));

    private static PartitionLog Reopened(PartitionLog log, TestDisk disk, bool isClean)
    {
        var checkpoint = log.Checkpoint;
        log.Close(isClean);
        return disk.Open(log.Config, checkpoint);
    }

    private static (long From, long To, int Level)[] RandomRanges(Random random, long start, long end)
    {
        List<(long From, long To, int Level)> ranges = [];
        for (var from = start + 1; from < end; from = ranges[^1].To + random.Next(3))
            ranges.Add((from, Math.Min(from + random.Next(1, 20), end), random.Next(3) == 0 ? random.Next(3) : 0));
        return [.. ranges];
    }

    private static FinishedRecords Finished(long start, params (long From, long To, int Level)[] ranges) =>
        Finished(start, new Epoch(0), ranges);

    private static FinishedRecords Finished(long start, Epoch epoch, (long From, long To, int Level)[] ranges) => new(
        new(start), [.. ranges.Select(range => new FinishedRange(new(new(range.From), new(range.To)), (byte)range.Level))], epoch,
        static (in RecordView record) => (byte)(record.Key[0] - '0'));

    /// <summary>Also shows that the cleaner comes to rest.</summary>
    private static void CompactAll(PartitionLog log, long nowMs = TestBatch.Time)
    {
        for (var rounds = 0; log.Compact(nowMs); rounds++) Assert.InRange(rounds, 0, 500);
    }

    /// <summary>Ten of these records fill a segment of <see cref="Queue"/>.</summary>
    private PartitionLog Filled(LogConfig config, int records)
    {
        var log = _disk.Open(config);
        for (var i = 0; i < records; i++) log.Append(Batch(("0", Body)));
        log.Commit();
        return log;
    }

    /// <summary>Producer 0 has no id, producer 1 is idempotent, and producers 2 and 3 are transactional.</summary>
    private sealed class Producers(Random random)
    {
        private readonly int[] _sequences = new int[4];

        public int Epoch { get; private set; }

        public void Append(PartitionLog log, PartitionLog twin)
        {
            if (random.Next(10) == 0) Epoch++;
            var producer = random.Next(_sequences.Length);
            var batch = log.Producers.IsInTransaction(producer, 0) && random.Next(3) > 0 ? Marker(producer) : Records(producer);
            log.Append(batch, Epoch);
            twin.Append(batch, Epoch);
        }

        private byte[] Marker(int producer) =>
            new ControlRecord(random.Next(2) == 0 ? ControlRecordType.Commit : ControlRecordType.Abort, 3)
                .ToBatch(TestBatch.Time, producer, producerEpoch: 0);

        private byte[] Records(int producer)
        {
            var options = new RecordBatchOptions { Codec = (CompressionCodec)random.Next(3) };
            if (producer > 0)
                options = options with
                {
                    ProducerId = producer,
                    ProducerEpoch = 0,
                    BaseSequence = _sequences[producer],
                    IsTransactional = producer > 1,
                };
            var count = random.Next(1, 5);
            _sequences[producer] += count;
            return Batch(options, [.. Enumerable.Range(0, count).Select(_ => ($"{random.Next(3)}", (string?)Body[..random.Next(80)]))]);
        }
    }
}
