using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Format;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Keys;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Integrity.TransactionLogs;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>No fault of a marker or a transaction index may turn aborted records into committed ones.</summary>
public sealed class CorruptTransactionTests
{
    private static readonly ReadKeyRequest CommittedOfKey =
        new("orders", 0, "key"u8.ToArray()) { IsolationLevel = IsolationLevel.ReadCommitted, MaxBytes = 1 << 20 };

    private readonly TestDisk _disk = new();

    [Fact]
    public void A_lost_index_is_found_by_the_scrubber_and_rebuilt()
    {
        using var log = WithoutIndex(_disk, Config);
        Assert.True(log.Scrub().HasFoundWrongIndex);
        Assert.Null(AbortedAtStart(log));
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    /// <summary>The read must not fail as a corrupt batch does, because no records are lost.</summary>
    [Fact]
    public void An_index_that_is_shortened_while_the_log_is_open_delays_reads_until_it_is_rebuilt()
    {
        using var log = Reopened(later: 20);
        _disk.Truncate(_disk.PathOf(0, SegmentName.Aborts), 0);

        Assert.Null(AbortedAtStart(log));
        Assert.True(log.Damage.CanRebuild);
        Assert.True(log.Scrub().HasFoundWrongIndex);
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_lost_index_that_was_found_is_rebuilt_after_a_restart_or_a_move(bool moves)
    {
        using (var scrubbed = WithoutIndex(_disk, Config))
        {
            scrubbed.Scrub();
            scrubbed.Close(clean: true);
            if (moves) ReplaceWithCopy(scrubbed);
        }
        using var log = _disk.Open(Config);

        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
        Assert.False(log.Damage.IsStale);
    }

    [Fact]
    public void A_rebuild_that_waits_for_a_repair_is_remembered_after_a_crash()
    {
        using (var waiting = WithoutIndex(_disk, Config))
        {
            waiting.Scrub();
            CorruptEndOfFirstSegment();
            waiting.Scrub();
            waiting.ApplyRetention(TestBatch.Time);
        }
        using var log = _disk.Open(Config);
        Assert.True(log.Damage.IsStale);
    }

    [Fact]
    public void A_reset_cancels_a_pending_rebuild()
    {
        using var log = WithoutIndex(_disk, Config);
        log.Scrub();
        log.ResetTo(new(100), TestBatch.Time);
        Assert.False(log.Damage.IsStale);
    }

    [Fact]
    public void A_pending_rebuild_does_not_prevent_closing_a_log_to_move_it_off_a_full_disk()
    {
        using var log = WithoutIndex(_disk, Config);
        log.Scrub();
        _disk.Files.FreeBytes = 0;
        log.Close(clean: true);
        Assert.True(log.IsClosed);
    }

    [Fact]
    public void A_shortened_index_is_found_although_an_earlier_segment_is_corrupt()
    {
        string index;
        using (var filled = Filled(_disk, later: 30))
        {
            filled.Append(Record(2));
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            index = _disk.PathOf(filled.Segments.Active.BaseOffset.Value, SegmentName.Aborts);
            filled.AppendMany(20);
            filled.Close(clean: true);
        }
        using var log = _disk.Open(Config);
        var intact = _disk.Files.ReadAll(index);
        CorruptEndOfFirstSegment();
        _disk.Truncate(index, 0);

        log.Scrub();
        log.ApplyRetention(TestBatch.Time);

        Assert.Equal(intact, _disk.Files.ReadAll(index));
    }

    [Fact]
    public void A_shortened_index_of_a_corrupt_segment_is_still_distrusted_after_a_restart()
    {
        using (var scrubbed = Reopened(later: 20))
        {
            CorruptEndOfFirstSegment();
            scrubbed.Scrub();
            _disk.Truncate(_disk.PathOf(0, SegmentName.Aborts), 0);
            scrubbed.Scrub();
            scrubbed.Close(clean: true);
        }
        using var log = _disk.Open(Config);
        Assert.Null(AbortedAtStart(log));
    }

    [Fact]
    public void The_hole_that_a_later_entry_leaves_in_a_shortened_index_is_filled_at_a_restart()
    {
        using (var filled = Filled(_disk, later: 0)) filled.Close(clean: true);
        using (var shortened = _disk.Open(Config))
        {
            _disk.Truncate(_disk.PathOf(0, SegmentName.Aborts), 0);
            shortened.Append(Record(2));
            shortened.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            shortened.Close(clean: true);
        }
        using var log = _disk.Open(Config);

        Assert.Equal([Producer, Producer], AbortedAtStart(log)!);
        Assert.False(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void The_entry_of_a_marker_that_a_power_cut_has_lost_does_not_pass_for_that_of_a_later_marker()
    {
        using (var first = _disk.Open(Config))
        {
            first.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer + 1, producerEpoch: 0));
            first.Segments.Active.WriteOut();
        }
        _disk.Truncate(_disk.PathOf(0), 0);
        _disk.Truncate(_disk.PathOf(0, SegmentName.Frames), 0);
        _disk.Reboot();
        using (var killed = _disk.Open(Config))
        {
            killed.Append(Record(0));
            killed.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        }

        using var log = _disk.Open(Config);

        Assert.Equal([Producer], AbortedAtStart(log)!);
    }

    [Fact]
    public void A_truncation_discards_a_shortened_index_which_is_rebuilt_even_after_a_restart()
    {
        using (var truncated = Reopened(later: 20))
        {
            _disk.Truncate(_disk.PathOf(0, SegmentName.Aborts), 0);
            Assert.Equal(5, truncated.TruncateTo(new(5), TestBatch.Time).Value);
            Assert.Null(AbortedAtStart(truncated));
            truncated.Close(clean: true);
        }
        using var log = _disk.Open(Config);
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    [Fact]
    public void A_shortened_index_does_not_prevent_accepting_the_loss_of_a_batch()
    {
        using var log = Reopened(later: 20);
        CorruptEndOfFirstSegment();
        log.Scrub();
        _disk.Truncate(_disk.PathOf(0, SegmentName.Aborts), 0);

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        Assert.Empty(log.Corrupt());
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    [Fact]
    public void A_key_is_not_read_until_a_lost_index_is_rebuilt()
    {
        using var log = WithoutIndex(_disk, Config with { HasKeyIndex = true });
        log.Scrub();
        Assert.Null(log.ReadKey(CommittedOfKey, log.LogEndOffset));

        log.ApplyRetention(TestBatch.Time);

        var found = TestBatch.Split(log.ReadKey(CommittedOfKey, log.LogEndOffset)!.Records);
        Assert.Equal(2, Assert.Single(found).Header.BaseOffset.Value);
    }

    [Fact]
    public void An_aborted_batch_with_a_raised_offset_does_not_hide_the_next_record_of_a_key()
    {
        using var log = _disk.Open(Config with { HasKeyIndex = true });
        using var aborted = new RecordBatchBuilder(
            new() { ProducerId = Producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true });
        aborted.Append(TestBatch.Time, "other"u8.ToArray(), "value"u8.ToArray());
        aborted.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray());
        log.Append(aborted.Build());
        using var committed = new RecordBatchBuilder();
        committed.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray());
        log.Append(committed.Build());
        log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        Assert.Single(TestBatch.Split(log.ReadKey(CommittedOfKey, log.LogEndOffset)!.Records));

        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (RecordBatchHeader.LengthAt - 1));

        Assert.Throws<LogStorageException>(() => log.ReadKey(CommittedOfKey, log.LogEndOffset));
    }

    [Fact]
    public void An_unreadable_index_is_found_even_if_its_transactions_have_no_records_left()
    {
        using (var filled = Filled(_disk, later: 20)) filled.Close(clean: true);
        _disk.Files.MakeUnreadable(_disk.PathOf(0, SegmentName.Aborts), 0..1);
        using var log = _disk.Open(Config);
        log.AdvanceLogStart(new(1), TestBatch.Time);
        log.HighWatermark = log.LogEndOffset;
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void A_transaction_stays_aborted_after_any_crash_although_its_marker_is_corrupt()
    {
        var config = Config with { SegmentBytes = 100 };
        using (var filled = _disk.Open(config))
        {
            filled.Append(Record(0));
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            filled.AppendMany(2);
            filled.Flush();
        }
        _disk.Files.FlipBit(_disk.PathOf(1), 8 * 65);
        for (var start = 0; start < 2; start++)
        {
            using var log = _disk.Open(config);
            Assert.Equal([Producer], AbortedAtStart(log)!);
        }
    }

    [Fact]
    public void A_corrupt_marker_is_found_when_the_producers_are_read_from_the_log()
    {
        Filled(_disk, later: 0).Close(clean: true);
        var intact = _disk.Files.ReadAll(_disk.PathOf(0));
        _disk.Files.DeleteFile(_disk.PathOf(4, SegmentName.Producers));
        for (var bit = BitOfAbortMarker - 32; bit < BitOfAbortMarker + 64; bit++)
        {
            _disk.Files.FlipBit(_disk.PathOf(0), bit);
            using (var log = _disk.Open(Config)) Assert.Equal([(1, 2)], log.Corrupt());
            _disk.Files.WriteAll(_disk.PathOf(0), intact);
        }
    }

    [Fact]
    public void Compaction_skips_corruption_in_deleted_records()
    {
        using var log = Filled(_disk, later: 30);
        log.Config = Config with { CleanupCompact = true };
        log.AdvanceLogStart(new(4), TestBatch.Time);
        _disk.Files.FlipBit(_disk.PathOf(0), BitOfAbortMarker);
        Assert.True(log.Compact());
    }

    [Fact]
    public void An_entry_that_covers_an_earlier_committed_transaction_is_found_and_rebuilt()
    {
        using (var filled = Filled(_disk, later: 0))
        {
            filled.Append(Record(2));
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            filled.Close(clean: true);
        }
        var path = _disk.PathOf(0, SegmentName.Aborts);
        var intact = _disk.Files.ReadAll(path);
        const int FirstOffsetOfSecondEntry = AbortFile.EntryBytes + Envelope.HeaderBytes + 15;
        using var log = _disk.Open(Config);
        _disk.Files.FlipBit(path, (8 * FirstOffsetOfSecondEntry) + 2);
        log.HighWatermark = log.LogEndOffset;

        Assert.True(log.Scrub().HasFoundWrongIndex);
        log.ApplyRetention(TestBatch.Time);

        Assert.Equal(intact, _disk.Files.ReadAll(path));
    }

    [Fact]
    public void Compaction_does_not_believe_a_later_entry_that_covers_a_committed_transaction()
    {
        using (var filled = Filled(_disk, later: 30))
        {
            filled.Append(Record(2));
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            filled.Close(clean: true);
        }
        using var log = _disk.Open(Config with { CleanupCompact = true });
        log.HighWatermark = log.LogEndOffset;
        const int FirstOffsetOfFirstEntry = Envelope.HeaderBytes + 15;
        var index = _disk.PathOf(log.Segments.Active.BaseOffset.Value, SegmentName.Aborts);
        _disk.Files.FlipBit(index, (8 * FirstOffsetOfFirstEntry) + 5); // Offset 34 becomes 2.

        Assert.Throws<LogStorageException>(() => log.Compact());
        Assert.True(log.Damage.CanRebuild);
    }

    [Fact]
    public void An_entry_whose_last_stable_offset_would_hide_later_entries_is_found()
    {
        using var log = Reopened(later: 0);
        const int LastStableOffsetOfFirstEntry = Envelope.HeaderBytes + 31;
        _disk.Files.FlipBit(_disk.PathOf(0, SegmentName.Aborts), (8 * LastStableOffsetOfFirstEntry) + 6);
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void A_transaction_is_not_served_while_the_segment_with_its_marker_is_missing()
    {
        using (var filled = _disk.Open(Config with { SegmentBytes = 100 }))
        {
            filled.Append(Record(0));
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            filled.AppendMany(2);
            filled.Close(clean: true);
        }
        foreach (var suffix in SegmentName.OfSegment) _disk.Files.DeleteFile(_disk.PathOf(1, suffix));
        using var log = _disk.Open(Config);
        log.Scrub();
        Assert.Null(AbortedAtStart(log));
    }

    [Fact]
    public void A_key_is_not_read_while_the_segment_with_its_marker_is_missing()
    {
        var config = Config with { SegmentBytes = 100, HasKeyIndex = true };
        using (var filled = _disk.Open(config))
        {
            filled.Append(Record(0));
            filled.Append(Record(1));
            filled.AppendMany(1);
            filled.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
            using var numbered = new RecordBatchBuilder();
            numbered.Append(TestBatch.Time, "key"u8.ToArray(), "value"u8.ToArray(), [new(KeyHeaders.SequenceName, "1"u8.ToArray())]);
            filled.Append(numbered.Build());
            filled.Close(clean: true);
        }
        foreach (var suffix in SegmentName.OfSegment) _disk.Files.DeleteFile(_disk.PathOf(3, suffix));
        using var log = _disk.Open(config);
        log.Scrub();
        Assert.Null(log.ReadKey(CommittedOfKey with { MaxBytes = 1 }, log.LogEndOffset));
    }

    [Fact]
    public void A_truncation_does_not_take_the_producer_of_a_corrupt_batch()
    {
        using var log = Filled(_disk, later: 2);
        const int LastByteOfProducerId = 50;
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * LastByteOfProducerId);
        log.TruncateTo(new(5), TestBatch.Time);
        Assert.Equal([(0, 1)], log.Corrupt());
        Assert.True(log.Damage.IsStale);
    }

    [Fact]
    public void Compaction_does_not_run_with_a_lost_index()
    {
        using var log = WithoutIndex(_disk, Config with { CleanupCompact = true });
        using var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, maxKeyBytes: 1 << 20, TestBatch.Time);
        Assert.Throws<LogStorageException>(() => compaction.Continue());
        Assert.True(log.Damage.CanRebuild);
    }

    [Fact]
    public void A_crash_while_the_index_is_rebuilt_does_not_lose_its_entries()
    {
        using (var log = WithoutIndex(_disk, Config))
        {
            log.Scrub();
            _disk.Files.FailWrite = path => path.EndsWith(SegmentName.Aborts, StringComparison.Ordinal);
            Assert.Throws<LogStorageException>(() => log.ApplyRetention(TestBatch.Time));
            _disk.Files.FailWrite = null;
        }
        using var reopened = _disk.Open(Config);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(reopened)!));
    }

    [Fact]
    public void Transactions_are_not_served_while_recovery_lacks_a_marker_and_are_after_the_repair()
    {
        using var other = Filled(new TestDisk(), later: 0);
        Filled(_disk, later: 0).Dispose();
        _disk.Files.FlipBit(_disk.PathOf(0), BitOfAbortMarker);
        using var log = _disk.Open(Config);
        Assert.Null(AbortedAtStart(log));
        log.RepairFrom(other);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    private void CorruptEndOfFirstSegment() => _disk.Files.FlipBit(_disk.PathOf(0), 8 * (_disk.Files.ReadAll(_disk.PathOf(0)).Length - 1));

    private void ReplaceWithCopy(PartitionLog closed)
    {
        const string Copy = "/data/copy";
        _disk.Files.CreateDirectory(Copy);
        new LogCopy(_disk.Files, closed, Copy).Complete();
        _disk.Files.DeleteDirectory(TestDisk.Folder);
        _disk.Files.RenameDirectory(Copy, TestDisk.Folder);
    }

    /// <summary>Returns a log that must read its aborted transactions from the disk.</summary>
    private PartitionLog Reopened(int later)
    {
        Filled(_disk, later).Close(clean: true);
        var log = _disk.Open(Config);
        log.HighWatermark = log.LogEndOffset;
        return log;
    }
}
