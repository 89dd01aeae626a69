using ActorBroker.Journal;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Time.Testing;
using static ActorBroker.Tests.Unit.Journal.Compaction.CompactionKit;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

/// <summary>These tests show when compaction removes deleted values, tombstones and markers.</summary>
public sealed class RemovalTests
{
    private const long Now = TestBatch.Time, Later = Now + 1000;

    /// <summary>Each batch has a segment of its own.</summary>
    private static readonly LogConfig Small = new()
    {
        SegmentBytes = 100,
        CleanupCompact = true,
        CleanupDelete = false,
        MinCleanableDirtyRatio = 0,
        DeleteRetentionMs = 1000,
    };

    private readonly TestDisk _disk = new();

    [Fact]
    public void A_tombstone_stays_until_all_replicas_have_compacted_past_it()
    {
        using var log = Filled(Small, Batch(("a", "1")), Batch(("a", null)), Batch(("x", "1")));
        log.Compaction.CleanedByOthers = new(1);
        Assert.True(log.Compact());
        log.Append(Batch(("y", "1")));
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        Assert.True(log.Compact(Later));
        Assert.Equal(["a", "x", "y"], log.Records().Select(record => record.Key));
        Assert.False(log.Compact(Later));

        log.Compaction.CleanedByOthers = new(2);
        Assert.True(log.Compact(Later));
        Assert.Equal(["x", "y"], log.Records().Select(record => record.Key));
        Assert.Equal(2, log.Compaction.RemovedBelow.Value);
        Assert.False(log.Compact(Later));
    }

    [Fact]
    public void An_abort_marker_stays_until_all_replicas_have_compacted_past_it()
    {
        var transactional = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        using var log = Filled(
            Small, Batch(transactional, ("a", "1")), new ControlRecord(ControlRecordType.Abort, 0).ToBatch(Now, 7, 0),
            Batch(transactional with { BaseSequence = 1 }, ("b", "1")), new ControlRecord(ControlRecordType.Commit, 0).ToBatch(Now, 7, 0),
            Batch(("x", "1")));
        log.Config = Small with { SegmentBytes = 10_000 };
        log.Compaction.CleanedByOthers = new(1);
        Assert.True(log.Compact());
        Assert.False(log.Compact(Later));
        Assert.Equal([1, 2, 3, 4], BaseOffsets());

        log.Compaction.CleanedByOthers = new(2);
        Assert.True(log.Compact(Later));
        Assert.Equal([2, 3, 4], BaseOffsets());
        Assert.False(log.Compact(Later));

        IEnumerable<long> BaseOffsets() => log.ReadAll().Select(batch => TestBatch.Header(batch).BaseOffset.Value);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1_000_000)] // The producer's clock is ahead.
    public void A_quiet_log_loses_a_deleted_value_after_the_maximum_lag_and_then_its_tombstone(long aheadMs)
    {
        using var log = _disk.Open(Small with { SegmentBytes = 10_000, MinCleanableDirtyRatio = 1, MaxCompactionLagMs = 2000 });
        var start = Now - aheadMs;
        if (aheadMs > 0) log.ResetTo(new(10), start);
        log.Append(Batch(("a", "personal")), nowMs: start);
        log.Append(Batch(("a", null)), nowMs: start);
        Assert.False(Maintain(2000));
        Assert.True(Maintain(2001));
        Assert.Null(Assert.Single(log.Records()).Value);
        Assert.False(Maintain(3000));
        Assert.True(Maintain(3001));
        Assert.Empty(log.Records());
        Assert.False(Maintain(100_000));

        bool Maintain(long afterMs)
        {
            log.ApplyRetention(start + afterMs);
            log.Commit();
            return log.Compact(start + afterMs);
        }
    }

    [Fact]
    public void A_restart_does_not_extend_the_maximum_lag()
    {
        var config = Small with { SegmentBytes = 10_000, MinCleanableDirtyRatio = 1, MaxCompactionLagMs = 2000 };
        var disk = new TestDisk(new FakeTimeProvider(DateTimeOffset.FromUnixTimeMilliseconds(Now + 1900)));
        using (var log = disk.Open(config))
        {
            log.Append(Batch(("a", "personal"), ("a", null)));
            log.Append(Batch(("b", "1")), nowMs: Now + 1900);
        }
        using var reopened = disk.Open(config, nowMs: Now + 1950);
        Assert.False(reopened.MustRollForCompaction(Now + 2000));
        Assert.True(reopened.MustRollForCompaction(Now + 2001));
    }

    [Fact]
    public void A_quiet_log_loses_its_tombstones_after_a_restart()
    {
        var log = Filled(Small, Batch(("a", "1")), Batch(("a", null)), Batch(("x", "1")));
        Assert.True(log.Compact());
        log.Close(clean: true);
        using var reopened = _disk.Open(Small);
        reopened.Commit();
        Assert.False(reopened.Compact(Later - 1));
        Assert.True(reopened.Compact(Later));
        Assert.Equal("x", Assert.Single(reopened.Records()).Key);
    }

    [Fact]
    public void A_segment_that_was_closed_just_before_a_crash_is_flushed_without_a_further_record()
    {
        var config = Small with { MaxCompactionLagMs = 999 };
        using (var log = _disk.Open(config))
        {
            log.Append(Batch(("a", "1")));
            log.ApplyRetention(Later);
        }
        using var reopened = _disk.Open(config);
        Assert.True(reopened.Flushes.IsDue(Later));
    }

    [Fact]
    public void A_power_cut_does_not_undo_a_finished_compaction()
    {
        var log = Filled(Small, Batch(("a", "1")), Batch(("a", null)), Batch(("x", "1")));
        Assert.True(log.Compact());
        _disk.Files.CutPower();
        log.Dispose();
        using var reopened = _disk.Open(Small);
        Assert.Equal([null, "1"], reopened.Records().Select(record => record.Value));
    }

    [Fact]
    public void A_leader_with_a_part_of_the_log_claims_no_removals_after_its_end()
    {
        using var log = Filled(Small, Batch(("a", "1")));
        log.Compaction.AdvanceRemovedBelow(new(50));
        log.BeginEpoch(new Epoch(1));
        Assert.Equal(1, log.Compaction.RemovedBelow.Value);
    }

    [Fact]
    public void An_older_snapshot_does_not_reopen_a_transaction_whose_marker_is_removed()
    {
        var options = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        using (var log = Filled(Small with { SegmentBytes = 10_000 }, Batch(options, ("a", "1")), Batch(("x", "1"))))
        {
            log.Roll(Now);
            log.Append(new ControlRecord(ControlRecordType.Abort, 0).ToBatch(Now, 7, 1));
            log.Append(Batch(("y", "1")));
            log.Roll(Now);
            log.Config = Small;
            log.Commit();
            Assert.True(log.Compact());
            Assert.True(log.Compact(Later));
        }
        _disk.Files.DeleteFile(_disk.PathOf(4, SegmentName.Producers));

        using var reopened = _disk.Open(Small);

        Assert.Equal(Offset.None, reopened.FirstOpenTransaction);
    }

    private PartitionLog Filled(LogConfig config, params byte[][] batches)
    {
        var log = _disk.Open(config);
        foreach (var batch in batches) log.Append(batch);
        log.Commit();
        return log;
    }
}
