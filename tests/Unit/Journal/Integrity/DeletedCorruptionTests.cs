using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Corrupt batches below the log start are never repaired, so the producer state from before them may be out of date.</summary>
public sealed class DeletedCorruptionTests
{
    private const int Earlier = 7;
    private const int Later = 8;

    private static readonly Offset LogStart = new(3);
    private static readonly LogConfig Config = new() { FlushMessages = 1 };

    private readonly TestDisk _disk = new();

    /// <summary>Found by seed 957926101: the repaired replica became leader, and rejected the producer's next batch forever.</summary>
    /// <param name="corruptOffsets">The log starts at offset 3, so offset 2 can't be repaired.</param>
    [Theory]
    [InlineData(2)]
    [InlineData(2, 3)]
    [InlineData(2, 4)]
    public void A_producer_can_continue_after_its_last_batch_was_deleted_and_corrupted(params int[] corruptOffsets)
    {
        byte[][] batches =
        [
            TestBatch.Idempotent(Earlier, 0, 0), TestBatch.Idempotent(Earlier, 0, 1), TestBatch.Idempotent(Earlier, 0, 2),
            TestBatch.Idempotent(Later, 0, 0), TestBatch.Idempotent(Later, 0, 1), TestBatch.Idempotent(Later, 0, 2),
        ];
        using var intact = Filled(new TestDisk(), batches);
        using var log = CrashedWithCorruption(batches, corruptOffsets);

        log.RepairFrom(intact);

        Assert.Empty(log.Corrupt());
        Assert.True(log.Producers.Check(TestBatch.Header(TestBatch.Idempotent(Earlier, 0, 3))).MayAppend);
        Assert.True(log.Producers.Check(TestBatch.Header(batches[4])).IsDuplicate);
    }

    [Fact]
    public void A_transaction_does_not_stay_open_after_its_marker_was_deleted_and_corrupted()
    {
        using var builder = new RecordBatchBuilder(
            new() { ProducerId = Earlier, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        builder.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray());
        var marker = new ControlRecord(ControlRecordType.Commit, 3).ToBatch(TestBatch.Time, Earlier, producerEpoch: 0);

        using var log = CrashedWithCorruption([builder.Build(), marker, .. Plain(3)], [1]);

        Assert.Equal(Offset.None, log.Producers.FirstOpenTransaction);
    }

    [Fact]
    public void A_producer_whose_deleted_batches_are_intact_is_still_known_after_a_crash()
    {
        using var log = CrashedWithCorruption([TestBatch.Idempotent(Earlier, 0, 0), .. Plain(3)], []);

        Assert.True(log.Producers.Contains(Earlier));
    }

    [Fact]
    public void An_empty_batch_in_place_of_deleted_batches_is_a_hole_too()
    {
        var empty = RecordBatchHeader.EmptyBatch(new(1), new(2), Epoch.Zero);

        using var log = CrashedWithCorruption([TestBatch.Idempotent(Earlier, 0, 0), empty, .. Plain(2)], []);

        Assert.False(log.Producers.Contains(Earlier));
    }

    /// <summary>A scheduler that has crashed repeats its last batch, however long ago that was delivered.</summary>
    [Fact]
    public void The_producer_of_delayed_records_is_never_forgotten()
    {
        using var log = CrashedWithCorruption([TestBatch.Idempotent(RecordBatchHeader.DelayedProducerId, 0, 0), .. Plain(4)], [2]);

        Assert.True(log.Producers.Contains(RecordBatchHeader.DelayedProducerId));
    }

    [Fact]
    public void Dropping_a_corrupt_prefix_keeps_the_records_and_the_producers()
    {
        byte[][] batches = [TestBatch.Idempotent(Earlier, 0, 0), .. Plain(5)];
        using (var log = Filled(_disk, batches))
        {
            _disk.Files.FlipBit(_disk.PathOf(0), 8 * (batches[0].Length + RecordBatchHeader.SizeBytes));
            using (var scrub = new LogScrub(log, LogScrub.AllOf(log)) { IncludesDeleted = true })
                while (!scrub.IsDone) scrub.Continue();
            Assert.Empty(log.Corrupt());

            log.DropPrefix();

            Assert.False(log.NeedsRepair);
        }
        _disk.Files.CutPower();
        using var reopened = _disk.Open(Config);
        Assert.Equal((LogStart, LogStart, 3), (reopened.FirstSegmentOffset, reopened.LogStartOffset, reopened.ReadAll().Count));
        Assert.True(reopened.Producers.Contains(Earlier));
    }

    private static IEnumerable<byte[]> Plain(int count) => Enumerable.Repeat(TestBatch.Of(1), count);

    private static PartitionLog Filled(TestDisk disk, byte[][] batches)
    {
        var log = disk.Open(Config);
        foreach (var batch in batches) log.Append([.. batch]);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        log.AdvanceLogStart(LogStart, TestBatch.Time);
        return log;
    }

    private PartitionLog CrashedWithCorruption(byte[][] batches, int[] corruptOffsets)
    {
        Filled(_disk, batches).Dispose();
        foreach (var offset in corruptOffsets)
            _disk.Files.FlipBit(_disk.PathOf(0), 8 * (batches[..offset].Sum(batch => batch.Length) + RecordBatchHeader.SizeBytes + 2));
        return _disk.Open(Config, new LogCheckpoint { LogStart = LogStart });
    }
}
