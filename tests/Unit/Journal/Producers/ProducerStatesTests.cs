using ActorBroker.Journal;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Producers;

public sealed class ProducerStatesTests
{
    private readonly ProducerStates _producers = new();

    [Fact]
    public void A_batch_without_producer_id_is_always_appended() =>
        Assert.True(_producers.Check(TestBatch.Header(TestBatch.Of(1))).MayAppend);

    [Fact]
    public void The_first_batch_of_a_producer_may_have_any_sequence() => Assert.True(Check(0, 17).MayAppend);

    [Fact]
    public void The_next_sequence_is_appended_and_a_gap_is_refused()
    {
        Add(0, 0, records: 3);
        Assert.True(Check(0, 3).MayAppend);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Check(0, 4).Error);
    }

    [Fact]
    public void A_gap_differs_from_a_batch_that_is_too_old_to_be_found()
    {
        for (var sequence = 0; sequence < 7; sequence++) Add(0, sequence, offset: 10 + sequence);
        var gap = Check(0, 9);
        Assert.Equal((true, 16L), (gap.IsGap, gap.Earlier.LastOffset.Value));
        Assert.True(Check(1, 2).IsGap);
        var old = Check(0, 0);
        Assert.Equal((ErrorCode.OutOfOrderSequenceNumber, false), (old.Error, old.IsGap));
    }

    [Fact]
    public void A_duplicate_has_the_offsets_of_the_first_append()
    {
        Add(0, 0, records: 3, offset: 100);
        Add(0, 3, records: 2, offset: 200);
        var check = Check(0, 0, records: 3);
        Assert.True(check.IsDuplicate);
        Assert.Equal(100, check.Earlier.BaseOffset.Value);
        Assert.Equal(102, check.Earlier.LastOffset.Value);
        Assert.Equal(TestBatch.Time, check.Earlier.TimestampMs);
    }

    [Fact]
    public void The_last_five_batches_are_found_as_duplicates_and_older_ones_are_out_of_order()
    {
        for (var i = 0; i < 6; i++) Add(0, i);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Check(0, 0).Error);
        for (var i = 1; i < 6; i++) Assert.True(Check(0, i).IsDuplicate);
    }

    [Fact]
    public void Duplicates_are_also_found_after_a_restart()
    {
        for (var i = 0; i < 6; i++) Add(0, i, offset: 100 + i);
        var restored = new ProducerStates();
        restored.Load(_producers.ToSnapshot());
        for (var i = 1; i < 6; i++)
        {
            var check = restored.Check(Header(0, i));
            Assert.True(check.IsDuplicate);
            Assert.Equal(100 + i, check.Earlier.BaseOffset.Value);
        }
        Assert.Equal(_producers.ToSnapshot(), restored.ToSnapshot());
    }

    [Fact]
    public void A_batch_with_the_same_first_sequence_but_fewer_records_is_no_duplicate()
    {
        Add(0, 0, records: 3);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Check(0, 0, records: 2).Error);
    }

    [Fact]
    public void A_lower_epoch_is_fenced_and_a_higher_one_starts_at_zero()
    {
        Add(3, 0);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, Check(2, 1).Error);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Check(4, 1).Error);
        Assert.True(Check(4, 0).MayAppend);
        Add(4, 0);
        Assert.Equal(ErrorCode.InvalidProducerEpoch, Check(3, 0).Error);
    }

    [Fact]
    public void The_sequence_after_the_highest_one_is_zero()
    {
        Add(0, int.MaxValue - 1, records: 2);
        Assert.True(Check(0, 0).MayAppend);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, Check(0, 1).Error);
    }

    [Fact]
    public void The_sequences_of_one_batch_may_wrap_around()
    {
        Add(0, int.MaxValue - 1, records: 4);
        Assert.True(Check(0, int.MaxValue - 1, records: 4).IsDuplicate);
        Assert.True(Check(0, 2).MayAppend);
    }

    [Fact]
    public void An_idle_producer_expires()
    {
        Add(0, 5, seenMs: 1000);
        Assert.Equal(0, _producers.Expire(1100, idleMs: 100));
        Assert.Equal(1, _producers.Expire(1101, idleMs: 100));
        Assert.True(Check(0, 99).MayAppend);
    }

    [Fact]
    public void The_producer_of_delayed_records_never_expires()
    {
        _producers.Update(Header(0, 0) with { ProducerId = RecordBatchHeader.DelayedProducerId }, seenMs: 0);
        Assert.Equal(0, _producers.Expire(long.MaxValue, idleMs: 1));
    }

    [Fact]
    public void A_producer_whose_records_have_no_timestamps_counts_as_active()
    {
        var restored = new ProducerStates();
        restored.Load([new(7, 0, 5, new(5), 0, TimestampMs: -1, -1, Offset.None)]);
        Assert.Equal(0, restored.Expire(5000, idleMs: 100));
        Assert.Equal(1, restored.Count);
    }

    [Fact]
    public void During_a_transaction_other_batches_are_refused_and_the_producer_does_not_expire()
    {
        var open = RecordBatchAttributes.Of(CompressionCodec.None, transactional: true);
        var transactional = Header(0, 0) with { Attributes = open, BaseOffset = new(50) };
        _producers.Update(transactional, 0);
        Assert.Equal(50, Assert.Single(_producers.ToSnapshot()).OpenTransaction.Value);
        Assert.Equal(ErrorCode.InvalidTxnState, Check(0, 1).Error);
        Assert.Equal(0, _producers.Expire(long.MaxValue, 1));

        var end = RecordBatchAttributes.Of(CompressionCodec.None, transactional: true, control: true);
        var marker = transactional with { Attributes = end, BaseSequence = -1 };
        _producers.Update(marker, 0);
        Assert.True(Assert.Single(_producers.ToSnapshot()).OpenTransaction.IsNone);
        Assert.True(Check(0, 1).MayAppend);
    }

    [Fact]
    public void A_batch_from_before_a_marker_is_no_duplicate()
    {
        var batch = Header(0, 0) with { Attributes = RecordBatchAttributes.Of(CompressionCodec.None, transactional: true) };
        var marker = RecordBatchAttributes.Of(CompressionCodec.None, transactional: true, control: true);
        _producers.Update(batch, 0);
        Assert.True(_producers.Check(batch).IsDuplicate);
        _producers.Update(batch with { Attributes = marker, BaseSequence = -1, BaseOffset = new(1) }, 0, new(ControlRecordType.Abort, 0));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, _producers.Check(batch).Error);

        var next = batch with { BaseSequence = 1, BaseOffset = new(2) };
        _producers.Update(next, 0);
        var restored = new ProducerStates();
        restored.Load(_producers.ToSnapshot());
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, restored.Check(batch).Error);
        Assert.True(restored.Check(next).IsDuplicate);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void After_a_restart_a_producer_of_old_records_expires_by_the_clock_of_the_broker(bool clean)
    {
        var disk = new TestDisk(new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(TestBatch.Time)));
        var config = new LogConfig { CleanupDelete = false, ProducerIdExpirationMs = 1000 };
        var log = disk.Open(config);
        var batch = TestBatch.Idempotent(7, 0, 0, timestampMs: 5);
        log.Append(batch);
        Assert.Equal(5, Assert.Single(log.Producers.Describe()).TimestampMs);
        log.Close(clean);

        using var reopened = disk.Open(config, default);
        reopened.ApplyRetention(TestBatch.Time + 1000);
        Assert.True(reopened.Producers.Check(TestBatch.Header(batch)).IsDuplicate);
        reopened.ApplyRetention(TestBatch.Time + 1001);
        Assert.Equal(0, reopened.Producers.Count);
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(30, false)]
    [InlineData(-30, true)]
    [InlineData(-30, false)]
    public void A_clock_that_is_wrong_during_a_restart_expires_no_producer(int days, bool clean)
    {
        var wrongMs = TestBatch.Time + (long)TimeSpan.FromDays(days).TotalMilliseconds;
        var disk = new TestDisk(new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(wrongMs)));
        var config = new LogConfig { CleanupDelete = false };
        var log = disk.Open(config);
        var batch = TestBatch.Idempotent(7, 0, 0);
        log.Append(batch);
        log.Close(clean);

        using var reopened = disk.Open(config, default, nowMs: wrongMs);
        reopened.ApplyRetention(wrongMs, expiryMs: 0);
        reopened.ApplyRetention(wrongMs, expiryMs: TestBatch.Time);

        Assert.True(reopened.Producers.Check(TestBatch.Header(batch)).IsDuplicate);
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Sequence_checks_equal_those_of_a_model_that_keeps_all_batches() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var producers = new ProducerStates();
        var model = new List<RecordBatchHeader>();
        for (var step = 0; step < 200; step++)
        {
            var id = random.Next(3);
            var epoch = (short)random.Next(3);
            var sequence = random.Next(12);
            var records = 1 + random.Next(2);
            var last = model.FindLast(batch => batch.ProducerId == id);
            if (last.HasProducerId && last.RecordCount > 0 && random.Next(2) == 0) sequence = last.LastSequence + 1;
            var batch = TestBatch.Header(TestBatch.Idempotent(id, epoch, sequence, records)) with { BaseOffset = new(step * 10) };
            var check = producers.Check(batch);

            var earlier = model.Where(each => each.ProducerId == id).ToList();
            var known = earlier.Count == 0 ? (short)-1 : earlier[^1].ProducerEpoch;
            var recent = earlier.Where(each => each.ProducerEpoch == known).TakeLast(5).ToList();
            var same = recent.FindIndex(each => epoch == known && each.BaseSequence == sequence && each.RecordCount == records);
            if (earlier.Count == 0) Assert.True(check.MayAppend);
            else if (same >= 0) Assert.Equal(recent[same].BaseOffset, check.Earlier.BaseOffset);
            else if (epoch < known) Assert.Equal(ErrorCode.InvalidProducerEpoch, check.Error);
            else if (sequence == (epoch == known ? recent[^1].LastSequence + 1 : 0)) Assert.True(check.MayAppend);
            else Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, check.Error);

            if (!check.MayAppend) continue;
            model.Add(batch);
            producers.Update(batch, 0);
        }
    });

    [Fact]
    public void A_snapshot_round_trips_and_any_flipped_bit_is_detected()
    {
        Add(3, 0, records: 4, offset: 77);
        Add(3, 4, records: 2, offset: 90, seenMs: TestBatch.Time);
        var disk = new TestDisk();
        var end = new Offset(92);
        disk.Files.CreateDirectory(TestDisk.Folder);
        ProducerSnapshot.Write(disk.Place, end, _producers.ToSnapshot());
        var entries = ProducerSnapshot.Read(disk.Place, end)!;
        Assert.Equal(new ProducerSnapshotEntry(7, 3, 3, new(80), 3, TestBatch.Time, -1, Offset.None), entries[0]);
        Assert.Equal(new ProducerSnapshotEntry(7, 3, 5, new(91), 1, TestBatch.Time, -1, Offset.None), entries[1]);
        var path = ProducerSnapshot.PathOf(disk.Place, end);
        for (var bit = 0; bit < disk.Files.ReadAll(path).Length * 8; bit++)
        {
            disk.Files.FlipBit(path, bit);
            Assert.Null(ProducerSnapshot.Read(disk.Place, end));
            disk.Files.FlipBit(path, bit);
        }
    }

    /// <summary>Otherwise the producer's retry would be acknowledged as a duplicate, and its records lost.</summary>
    [Fact]
    public void A_batch_that_was_only_staged_when_the_log_was_closed_is_no_duplicate_afterwards()
    {
        var disk = new TestDisk();
        var log = disk.Open();
        log.Append(TestBatch.Idempotent(7, 0, 0));
        var staged = TestBatch.Idempotent(7, 0, 1);
        log.Stage(staged, TestBatch.Header(staged), Epoch.Zero, nowMs: 0);
        log.Close(clean: true);

        using var reopened = disk.Open(checkpoint: default);
        Assert.Equal(1, reopened.LogEndOffset.Value);
        Assert.True(reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 1))).MayAppend);
    }

    [Fact]
    public void A_log_has_its_producers_after_any_restart()
    {
        foreach (var clean in new[] { true, false })
        {
            var disk = new TestDisk();
            var config = new LogConfig { SegmentBytes = 500 };
            var log = disk.Open(config);
            for (var i = 0; i < 30; i++) log.Append(TestBatch.Idempotent(7, 0, i));
            log.Close(clean);
            // Recovery ignores a damaged snapshot.
            disk.Files.FlipBit(Path.Combine(TestDisk.Folder, disk.Names(".producers")[^1]), 100);

            using var reopened = disk.Open(config, default);
            Assert.True(reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 30))).MayAppend);
            Assert.Equal(29, reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 29))).Earlier.BaseOffset.Value);
            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber,
                reopened.Producers.Check(TestBatch.Header(TestBatch.Idempotent(7, 0, 31))).Error);
        }
    }

    [Fact]
    public void The_snapshot_of_a_new_segment_has_no_batches_of_that_segment()
    {
        var disk = new TestDisk();
        using var log = disk.Open(new LogConfig { SegmentBytes = 200 });
        for (var i = 0; i < 6; i++)
        {
            var batch = TestBatch.Idempotent(7, 0, i);
            log.Stage(batch, TestBatch.Header(batch), Epoch.Zero, TestBatch.Time);
        }
        log.WriteStaged(TestBatch.Time);
        foreach (var name in disk.Names(".producers"))
        {
            Assert.True(ActorBroker.Journal.Segments.SegmentName.TryParse(name, out var offset, out _));
            Assert.Equal(offset.Value - 1, ProducerSnapshot.Read(disk.Place, offset)![^1].LastOffset.Value);
        }
        Assert.True(log.SegmentCount > 1);
    }

    private static RecordBatchHeader Header(short epoch, int sequence, int records = 1) =>
        TestBatch.Header(TestBatch.Idempotent(7, epoch, sequence, records));

    private SequenceCheck Check(short epoch, int sequence, int records = 1) =>
        _producers.Check(Header(epoch, sequence, records));

    private void Add(short epoch, int sequence, int records = 1, long offset = 0, long seenMs = 0) =>
        _producers.Update(Header(epoch, sequence, records) with { BaseOffset = new(offset) }, seenMs);

    [Fact]
    public void A_clock_that_was_behind_during_an_append_expires_no_producer_when_it_is_corrected()
    {
        using var log = new TestDisk().Open(new() { RetentionMs = -1 });
        var monthAgo = TestBatch.Time - (long)TimeSpan.FromDays(30).TotalMilliseconds;
        log.Append(TestBatch.Idempotent(producerId: 7, epoch: 0, sequence: 0), nowMs: monthAgo);
        log.ApplyRetention(TestBatch.Time);
        Assert.True(log.Producers.Contains(7));
    }
}
