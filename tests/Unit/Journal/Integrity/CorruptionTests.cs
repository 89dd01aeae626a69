using System.Text;
using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>What recovery and reads make of files that have changed behind the log's back.</summary>
public sealed partial class CorruptionTests
{
    private static readonly int BatchBytes = TestBatch.Of(1).Length;
    private static readonly LogConfig Flushed = new() { SegmentBytes = 10 * BatchBytes, FlushMessages = 1 };

    private readonly TestDisk _disk = new();

    [Fact]
    public void Corruption_in_flushed_records_is_reported_and_the_records_after_it_stay()
    {
        Filled(25).Dispose();
        _disk.Files.FlipBit(_disk.PathOf(20), 8 * ((2 * BatchBytes) + 70));
        using var log = _disk.Open(Flushed);
        Assert.Equal([(22, 23)], log.Corrupt());
        Assert.Equal(25, log.LogEndOffset.Value);
        Assert.Equal(22, log.Read(20).EndOffset.Value);
        Assert.Throws<LogStorageException>(() => log.Read(22));
        Assert.Equal(23, log.Read(23).FirstOffset.Value);
    }

    /// <summary>A verification that begins with the corrupt batch knows nothing of the gap before it. Found by seed 511638.</summary>
    [Fact]
    public void A_read_from_the_gap_before_a_corrupt_batch_fails_instead_of_finding_no_records()
    {
        using var leader = Filled(10, new TestDisk());
        var kept = leader.ReadAll().Where((_, offset) => offset is not (3 or 4)).SelectMany(batch => batch).ToArray();
        using var log = _disk.Open(Flushed with { CleanupCompact = true });
        Assert.True(log.TryStageFromLeader(kept, TestBatch.Time));
        log.WriteStaged(TestBatch.Time);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((3 * BatchBytes) + 70));
        log.Verify(new(5));
        Assert.Equal([(3, 6)], log.Corrupt());

        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => log.Read(3)).Failure);

        log.Verify(new(3));
        Assert.Equal([(3, 6)], log.Corrupt());
    }

    [Fact]
    public void The_same_bytes_after_the_last_flush_are_a_torn_tail()
    {
        using (var filled = Filled(22)) Append(filled, 3);
        _disk.Files.FlipBit(_disk.PathOf(20), 8 * ((2 * BatchBytes) + 70));
        _disk.Reboot();

        using var log = _disk.Open(Flushed);
        Assert.Empty(log.Corrupt());
        Assert.Null(log.Damage.LostTail);
        Assert.Equal(22, log.LogEndOffset.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Corruption_between_committed_records_that_were_not_flushed_keeps_the_records_after_it(bool isUnreadable)
    {
        using (var filled = _disk.Open()) filled.AppendMany(200);
        _disk.Reboot();
        var position = (100 * BatchBytes) + 70;
        if (isUnreadable) _disk.Files.MakeUnreadable(_disk.PathOf(0), position..(position + 1));
        else _disk.Files.FlipBit(_disk.PathOf(0), 8 * position);

        using var log = _disk.Open(new() { IsReplicated = isUnreadable }, new LogCheckpoint { HighWatermark = new(200) });

        Assert.Equal(200, log.LogEndOffset.Value);
        Assert.True(log.Damage.Contains(new(100)));
        Assert.Null(log.Damage.LostTail);
    }

    [Fact]
    public void Recovery_does_not_truncate_the_only_copy_of_a_log_because_of_a_read_error()
    {
        using (var filled = _disk.Open()) filled.AppendMany(200);
        _disk.Files.MakeUnreadable(_disk.PathOf(0), (199 * BatchBytes)..(200 * BatchBytes));
        var committed = new LogCheckpoint { HighWatermark = new(200) };
        var failure = Assert.Throws<LogStorageException>(() => _disk.Open(checkpoint: committed));
        Assert.Contains("Failed to read", failure.Message, StringComparison.Ordinal);

        _disk.Files.MakeUnreadable(_disk.PathOf(0), 0..0);
        using var log = _disk.Open(checkpoint: committed);
        Assert.Equal(200, log.ReadAll().Count);
    }

    [Theory]
    [InlineData(0, 20, 101)]
    [InlineData(30, 8192, 199)]
    public void A_write_that_a_power_cut_has_lost_is_repaired_if_it_was_committed(int within, int length, long end)
    {
        using (var filled = _disk.Open()) filled.AppendMany(300);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan((100 * BatchBytes) + within, length).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);

        _disk.Reboot();

        using var log = _disk.Open(checkpoint: new LogCheckpoint { HighWatermark = new(300) });

        Assert.Equal([(100, end)], log.Corrupt());
        Assert.Equal(300, log.LogEndOffset.Value);
    }

    [Theory]
    [InlineData(RecordBatchHeader.LeaderEpochAt)]
    [InlineData(RecordBatchHeader.LengthAt - 2)]
    public void A_last_batch_whose_leader_epoch_or_offset_has_changed_after_the_last_flush_is_a_torn_tail(int position)
    {
        using (var filled = Filled(22)) Append(filled, 1);
        _disk.Files.FlipBit(_disk.PathOf(20), 8 * ((2 * BatchBytes) + position));
        using var log = _disk.Open(Flushed);
        Assert.Equal(22, log.LogEndOffset.Value);
        Assert.Equal(5, log.Epochs.Latest.Value);
    }

    [Fact]
    public void After_a_power_cut_a_missing_segment_does_not_cost_the_segments_after_it()
    {
        _disk.Files.CreateDirectory(TestDisk.Folder);
        _disk.Files.Sync();
        Filled(35).Dispose();
        _disk.Files.CutPower();
        _disk.Files.DeleteFile(_disk.PathOf(10));
        using var log = _disk.Open(Flushed);
        Assert.Equal([(10, 20)], log.Corrupt());
        Assert.Equal(35, log.LogEndOffset.Value);
    }

    [Fact]
    public void An_unreadable_start_of_a_segment_does_not_stop_a_truncation_or_retention()
    {
        var config = Flushed with { SegmentBytes = 200 * BatchBytes, RetentionMs = 1000 };
        using (var filled = _disk.Open(config))
        {
            filled.AppendMany(350);
            filled.Close(clean: true);
        }
        using var log = _disk.Open(config);
        _disk.Files.MakeUnreadable(_disk.PathOf(0), 0..1);
        _disk.Files.MakeUnreadable(_disk.PathOf(200), 0..1);

        Assert.Equal(340, log.TruncateTo(new(340), TestBatch.Time).Value);
        log.HighWatermark = log.LogEndOffset;
        log.AdvanceLogStart(new(200), TestBatch.Time);
        log.ApplyRetention(TestBatch.Time);

        Assert.Equal(200, log.FirstSegmentOffset.Value);
    }

    [Theory]
    [InlineData(true, true, 300)]
    [InlineData(true, false, 300)]
    [InlineData(false, true, 100)]
    public void A_replica_whose_process_has_crashed_keeps_all_intact_batches(bool isSameBoot, bool isReplicated, long end)
    {
        using (var filled = _disk.Open()) filled.AppendMany(300);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(100 * BatchBytes, 8192).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);

        if (!isSameBoot) _disk.Reboot();

        using var log = _disk.Open(new() { IsReplicated = isReplicated });

        Assert.Equal(end, log.LogEndOffset.Value);
    }

    [Fact]
    public void A_raised_offset_before_corrupt_bytes_is_not_taken_for_a_gap_by_the_scrubber_or_a_repair()
    {
        using var intact = Filled(25, new TestDisk());
        using var log = Filled(25);
        _disk.Files.FlipBit(_disk.PathOf(0), (8 * (RecordBatchHeader.LengthAt - 1)) + 1);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(BatchBytes, 5 * BatchBytes).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);

        log.Scrub();
        Assert.Equal([(0, 6)], log.Corrupt());
        log.RepairFrom(intact);
        Assert.Equal(intact.ReadAll(), log.ReadAll());
    }

    [Fact]
    public void No_flipped_bit_gives_a_folder_the_id_of_another_topic()
    {
        Filled(1).Dispose();
        _disk.Files.DeleteFile(_disk.ManifestPath(2));
        var path = _disk.ManifestPath(1);
        for (var bit = 0; bit < 8 * _disk.Files.ReadAll(path).Length; bit++)
        {
            _disk.Files.FlipBit(path, bit);
            Assert.Contains(ManifestFile.TopicOf(_disk.Files, TestDisk.Folder, TestDisk.Orders), (TopicId[])[TestDisk.Id, TopicId.None]);
            _disk.Files.FlipBit(path, bit);
        }
    }

    [Fact]
    public void Without_the_manifest_a_wrong_epoch_at_the_end_of_a_segment_does_not_cost_the_next_segment()
    {
        Filled(25).Dispose();
        _disk.DeleteManifest();
        _disk.Files.FlipBit(_disk.PathOf(10), 8 * ((9 * BatchBytes) + RecordBatchHeader.LeaderEpochAt));

        using var log = _disk.Open(Flushed, new LogCheckpoint { Flushed = new(25) });

        Assert.Equal(25, log.LogEndOffset.Value);
        log.Scrub();
        Assert.Equal([(19, 20)], log.Corrupt());
    }

    [Fact]
    public void A_lost_manifest_is_written_again()
    {
        var filled = Filled(12);
        filled.Dispose();
        _disk.DeleteManifest();

        using var log = _disk.Open(Flushed);

        var manifest = new ManifestFile(_disk.Place).Read()!;
        Assert.Equal(filled.Epochs.Entries.ToArray(), manifest.Epochs.Entries.ToArray());
        Assert.Equal([0, 10], manifest.Segments.Select(segment => segment.Id.BaseOffset.Value));
    }

    [Fact]
    public void A_raised_offset_before_a_torn_write_is_not_taken_for_a_gap()
    {
        using (var filled = _disk.Open()) filled.AppendMany(20);
        _disk.Truncate(_disk.PathOf(0), BatchBytes + 10);
        _disk.Files.FlipBit(_disk.PathOf(0), (8 * (RecordBatchHeader.LengthAt - 1)) + 1);
        using var log = _disk.Open(checkpoint: new LogCheckpoint { HighWatermark = new(20) });
        Assert.Equal(0, log.LogEndOffset.Value);
    }

    [Fact]
    public void A_lost_tail_is_found_again_until_it_is_acknowledged()
    {
        Filled(25).Close(clean: true);
        _disk.Files.DeleteFile(_disk.PathOf(20));
        using (var first = _disk.Open(Flushed))
        {
            Assert.Equal(new LostTail(new(20), new(25), new(20)), first.Damage.LostTail);
            first.Close(clean: true);
            Assert.False(first.IsClosedCleanly);
        }
        using (var second = _disk.Open(Flushed))
        {
            Assert.NotNull(second.Damage.LostTail);
            second.AcknowledgeLostTail();
        }
        using var third = _disk.Open(Flushed);
        Assert.Null(third.Damage.LostTail);
    }

    [Fact]
    public void Without_the_manifest_a_lowered_epoch_at_the_start_of_a_segment_does_not_erase_the_earlier_epochs()
    {
        Filled(35).Dispose();
        _disk.DeleteManifest();
        _disk.Files.FlipBit(_disk.PathOf(20), (8 * (RecordBatchHeader.MagicAt - 1)) + 2); // Epoch 5 becomes 1.

        using var log = _disk.Open(Flushed, new LogCheckpoint { Flushed = new(35) });

        Assert.Equal(4, log.Epochs.At(new(19)).Value);
        log.Scrub();
        Assert.Equal([(20, 21)], log.Corrupt());
    }

    [Fact]
    public void A_last_batch_without_a_frame_is_dropped_if_the_manifest_lacks_its_epoch()
    {
        using (var filled = _disk.Open()) filled.AppendMany(5);
        _disk.Files.FlipBit(_disk.PathOf(0), (8 * ((4 * BatchBytes) + RecordBatchHeader.MagicAt - 1)) + 2); // Epoch 0 becomes 4.

        using var log = _disk.Open();

        Assert.Equal(4, log.LogEndOffset.Value);
    }

    [Fact]
    public void Batches_within_the_value_of_a_torn_record_do_not_become_part_of_the_log()
    {
        using (var other = new TestDisk().Open())
        using (var filled = _disk.Open())
        using (var outer = new RecordBatchBuilder())
        {
            other.AppendMany(30);
            outer.Append(TestBatch.Time, default, other.ReadAll()[20..].SelectMany(batch => batch).ToArray());
            filled.AppendMany(5);
            filled.Append(outer.Build());
        }
        _disk.Truncate(_disk.PathOf(0), 12 * BatchBytes);
        using var log = _disk.Open(new() { IsReplicated = true }, default);
        Assert.Equal(5, log.LogEndOffset.Value);
    }

    [Fact]
    public void A_corrupt_length_after_the_last_flush_is_not_taken_for_a_torn_record()
    {
        using (var filled = _disk.Open()) filled.AppendMany(20);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((5 * BatchBytes) + RecordBatchHeader.LengthAt + 1));
        using var log = _disk.Open(new() { IsReplicated = true }, default);
        Assert.Equal([(5, 6)], log.Corrupt());
        Assert.Equal(20, log.LogEndOffset.Value);
    }

    [Theory]
    [InlineData(11)] // The offset becomes 10, so a read would skip the batch.
    [InlineData(14)] // The offset becomes 15, so a read from there would return the wrong batch.
    public void A_read_never_returns_a_batch_whose_offset_has_changed(int changed)
    {
        using var log = Filled(25);
        var intact = log.ReadAll();
        _disk.Files.FlipBit(_disk.PathOf(10), 8 * (((changed - 10) * BatchBytes) + RecordBatchHeader.LengthAt - 1));

        Assert.Equal(intact[changed + 1], log.Read(changed + 1, maxBytes: 1).ToArray());
        Assert.Throws<LogStorageException>(() => log.Read(changed));
        Assert.Equal(changed, log.Read(10).EndOffset.Value);
    }

    [Fact]
    public void A_crash_keeps_the_epochs_whose_first_records_compaction_has_removed()
    {
        var config = Flushed with { CleanupCompact = true };
        using (var filled = Filled(20))
        {
            filled.Config = config;
            filled.HighWatermark = filled.LogEndOffset;
            Assert.True(filled.Compact());
        }
        using var log = _disk.Open(config);
        for (var offset = 0; offset < 20; offset++) Assert.Equal(offset / 4, log.Epochs.At(new(offset)).Value);
    }

    [Fact]
    public void A_search_by_timestamp_does_not_step_over_missing_records()
    {
        using (var filled = _disk.Open(Flushed))
        {
            for (var i = 0; i < 25; i++) filled.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
            filled.Close(clean: true);
        }
        _disk.Files.DeleteFile(_disk.PathOf(10));
        using var log = _disk.Open(Flushed);
        log.Scrub();
        Assert.Throws<LogStorageException>(() => log.OffsetForTimestamp(TestBatch.Time + 15));
        Assert.Equal(22, log.OffsetForTimestamp(TestBatch.Time + 22)?.Offset.Value);
    }

    [Fact]
    public void A_folder_that_is_older_than_its_checkpoints_is_compacted_from_its_start()
    {
        Filled(12).Close(clean: true);
        var newer = new LogCheckpoint(Truncations: 0, new(30), new(30), Offset.Zero, RemovedBelow: new(20));
        using var log = _disk.Open(Flushed, newer);
        Assert.Equal(Offset.Zero, log.Compaction.CleanedUpTo);
        Assert.Equal(log.LogEndOffset, log.Compaction.RemovedBelow);
    }

    [Theory]
    [InlineData(false, 0, false)]
    [InlineData(false, 1001, true)]
    [InlineData(true, 0, true)]
    public void The_records_of_a_large_batch_are_verified_unless_this_process_has_just_written_them(
        bool restarts, long ageMs, bool isVerified)
    {
        var log = _disk.Open();
        log.AppendMany(3, valueBytes: 10_000);
        if (restarts)
        {
            log.Close(clean: true);
            log = _disk.Open();
        }
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 15_000);

        log.TryRead(Offset.Zero, log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range, nowMs: TestBatch.Time + ageMs);

        Assert.Equal(isVerified ? 1 : 3, range.EndOffset.Value);
    }

    [Theory]
    [InlineData(15_000, 1000, 3)]
    [InlineData(15_000, 1001, 1)]
    [InlineData(25_000, 0, 2)]
    public void A_search_spares_only_the_records_that_another_one_has_just_verified(int flippedByte, long ageMs, long end)
    {
        const long VerifiedMs = TestBatch.Time + 5000;
        using var log = _disk.Open();
        log.AppendMany(3, valueBytes: 10_000);
        log.TryRead(Offset.Zero, new(2), int.MaxValue, minOneBatch: true, out var first, nowMs: VerifiedMs);
        // Passing the bytes on must not make them younger.
        log.TryRead(
            Offset.Zero, new(2), int.MaxValue, minOneBatch: true, out var second, nowMs: VerifiedMs + 500, verified: first.Verified);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * flippedByte);

        log.TryRead(
            Offset.Zero, new(3), int.MaxValue, minOneBatch: true, out var range, nowMs: VerifiedMs + ageMs, verified: second.Verified);

        Assert.Equal(end, range.EndOffset.Value);
    }

    [Fact]
    public void A_segment_that_can_not_be_read_is_corrupt_and_not_a_failed_disk()
    {
        using var log = Filled(25);
        log.Read(10).Dispose(); // The file stays open, so only its reads fail.
        var segment = _disk.PathOf(10);
        _disk.Files.Fault = path => path == segment ? FaultyFileSystem.InputOutputError(path) : null;
        Assert.Equal(LogStorageFailure.Corrupt, Assert.Throws<LogStorageException>(() => log.Read(10)).Failure);
        log.Verify(new(10));
        Assert.Equal([(10, 20)], log.Corrupt());
    }

    [Fact]
    public void A_truncation_within_corrupt_offsets_keeps_the_earlier_ones_for_a_repair()
    {
        using var log = Filled(25);
        _disk.Truncate(_disk.PathOf(10), 3 * BatchBytes);
        log.Scrub();
        Assert.Equal(new Offset(17), log.TruncateTo(new(17), TestBatch.Time));
        Assert.Equal([(13, 17)], log.Corrupt());
        using var intact = Filled(17, new TestDisk());
        log.RepairFrom(intact);
        Assert.Equal(intact.ReadAll(), log.ReadAll());
    }

    [Fact]
    public void Missing_records_do_not_expire_by_the_age_of_the_segment_before_them()
    {
        using (var filled = _disk.Open(Flushed))
        {
            for (var i = 0; i < 35; i++) filled.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + (i < 10 ? 0 : 5000)));
            filled.Close(clean: true);
        }
        foreach (var suffix in SegmentName.OfSegment) _disk.Files.DeleteFile(_disk.PathOf(10, suffix));
        using var log = _disk.Open(Flushed with { RetentionMs = 1000, AgesByTimestampOnly = true });
        log.HighWatermark = log.LogEndOffset;
        log.Scrub();
        log.ApplyRetention(TestBatch.Time + 2000);
        Assert.Equal(10, log.LogStartOffset.Value);
        log.ApplyRetention(TestBatch.Time + 7000);
        Assert.Equal(35, log.LogStartOffset.Value);
    }

    [Theory]
    [InlineData("log.quarantine.retention.ms")]
    [InlineData("retention.ms")]
    [InlineData("max.compaction.lag.ms")]
    public void Discarded_records_stay_in_the_quarantine_until_the_shortest_deadline(string deadline)
    {
        using var log = Filled(25);
        var config = Flushed with { RetentionMs = -1, FileDeleteDelayMs = 0 };
        log.Config = deadline switch
        {
            "retention.ms" => config with { RetentionMs = 1000 },
            "max.compaction.lag.ms" => config with { CleanupCompact = true, MaxCompactionLagMs = 1000 },
            _ => config with { QuarantineMs = 1000 },
        };
        var discarded = log.ReadAll()[13..].SelectMany(batch => batch).ToArray();
        log.TruncateTo(new(13), TestBatch.Time, quarantines: true);
        log.ApplyRetention(TestBatch.Time + 1000);
        var folder = Path.Combine(TestDisk.Folder, Quarantine.FolderName, $"{TestBatch.Time}");
        var files = _disk.Files.List(folder).Select(file => Path.Combine(folder, file.Name)).Order(StringComparer.Ordinal);
        Assert.Equal(discarded, files.SelectMany(_disk.Files.ReadAll));

        log.ApplyRetention(TestBatch.Time + 1001);
        Assert.False(_disk.Files.DirectoryExists(folder));
    }

    [Fact]
    public void The_quarantine_yields_to_a_full_disk_and_to_a_deletion_of_its_offsets()
    {
        var folder = Path.Combine(TestDisk.Folder, Quarantine.FolderName, $"{TestBatch.Time}");
        using var log = Filled(25);
        log.TruncateTo(new(20), TestBatch.Time, quarantines: true);
        log.Quarantine.Yield();
        log.ApplyRetention(TestBatch.Time);
        Assert.False(_disk.Files.DirectoryExists(folder));

        log.TruncateTo(new(13), TestBatch.Time, quarantines: true);
        Append(log, 5);
        log.AdvanceLogStart(new(15), TestBatch.Time);
        Assert.False(_disk.Files.DirectoryExists(folder));
    }

    [Fact]
    public void An_append_does_not_make_an_earlier_batch_of_its_frame_fresh()
    {
        const long LaterMs = TestBatch.Time + 60_000;
        using var log = _disk.Open();
        log.Append(TestBatch.Of(1, valueBytes: 5000));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 2500);
        log.Append(TestBatch.Of(1), nowMs: LaterMs);

        Assert.Throws<LogStorageException>(
            () => log.TryRead(Offset.Zero, log.LogEndOffset, int.MaxValue, minOneBatch: true, out _, nowMs: LaterMs));
    }

    private static void Append(PartitionLog log, int batches)
    {
        for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(1), log.Epochs.Latest.Value);
    }

    private PartitionLog Filled(int batches, TestDisk? disk = null)
    {
        var log = (disk ?? _disk).Open(Flushed);
        for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(1), epoch: i / 4);
        log.Flush();
        return log;
    }
}
