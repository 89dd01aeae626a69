using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Retention;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Retention;

/// <summary>The log has ten segments of ten records. Record i has the timestamp <see cref="TestBatch.Time"/> + i.</summary>
public sealed class RetentionHoldTests
{
    private const long LongAfter = TestBatch.Time + 1_000_000;

    private static readonly LogConfig Waiting = new()
    {
        SegmentBytes = 10 * TestBatch.Of(1).Length,
        RetentionMs = 1000,
        RetentionDeadlineMs = long.MaxValue,
    };

    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(0, 0)]
    [InlineData(29, 20)]
    [InlineData(30, 30)]
    [InlineData(100, 100)]
    public void Only_whole_released_segments_are_deleted(long released, long start)
    {
        using var log = Filled(Waiting);
        var outcome = log.ApplyRetention(LongAfter, hold: new(new(released), MayYield: true));
        Assert.Equal((start, start < 100, true), (log.LogStartOffset.Value, outcome.IsHeld, outcome.Forced.IsEmpty));
    }

    [Fact]
    public void Deleting_records_does_not_apply_the_size_limit_to_held_ones()
    {
        using var log = Filled(Waiting with { RetentionBytes = 0 });
        log.AdvanceLogStart(new(25), LongAfter);
        Assert.Equal((25, 20), (log.LogStartOffset.Value, log.FirstSegmentOffset.Value));
    }

    [Fact]
    public void The_deadline_deletes_only_the_segments_that_have_reached_it()
    {
        using var log = Filled(Waiting with { RetentionDeadlineMs = 5000 });
        Assert.True(log.ApplyRetention(TestBatch.Time + 5040).Forced.IsEmpty); // The leader has not asked yet.
        var outcome = log.ApplyRetention(TestBatch.Time + 5040, hold: new(new(15), MayYield: true));
        Assert.Equal(new RetentionOutcome(IsHeld: true, Forced: new(new(15), new(40))), outcome);
        Assert.Equal(40, log.LogStartOffset.Value);
    }

    [Fact]
    public void A_full_disk_ends_the_hold_but_deletes_only_expired_segments()
    {
        using var log = Filled(Waiting);
        var outcome = log.ApplyRetention(TestBatch.Time + 1060, hold: new(Offset.Zero, MayYield: true, IsDiskFull: true));
        Assert.Equal(new RetentionOutcome(IsHeld: false, Forced: new(Offset.Zero, new(60)), IsDiskLow: true), outcome);
    }

    [Theory]
    [InlineData(1000, 99, true)]
    [InlineData(1000, 100, false)]
    [InlineData(-1, -1, false)]
    public void A_disk_is_low_below_a_tenth_of_its_size(long total, long usable, bool isLow) =>
        Assert.Equal(isLow, RetentionHold.IsLow(new DiskSpace(total, usable)));

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 100)]
    public void Records_with_old_timestamps_age_from_their_append(bool byTimestampOnly, long start)
    {
        using var log = Filled(new() { RetentionMs = 1000, AgesByTimestampOnly = byTimestampOnly }, appendedMs: LongAfter);
        log.ApplyRetention(LongAfter + 1000);
        Assert.Equal(start, log.LogStartOffset.Value);
        log.ApplyRetention(LongAfter + 1001);
        Assert.Equal(100, log.LogStartOffset.Value);
    }

    [Fact]
    public void A_move_to_another_disk_keeps_the_time_of_the_append()
    {
        using var source = Directory("/data");
        using var target = Directory("/other");
        var log = Log(source);
        log.Append(TestBatch.Of(1), nowMs: LongAfter);
        var copy = target.Incoming.Start(log);
        while (!target.Incoming.Complete(copy)) target.Incoming.Continue(copy);
        source.DeleteCopied(log);
        target.Incoming.Use(copy);

        Assert.Equal(LongAfter, Log(target).Segments.Active.LastWriteMs);

        LogDirectory Directory(string path) =>
            LogDirectory.Open(_disk.Files, path, new("cluster-1", new BrokerId(3), new TopicId(77)), NullLogger.Instance);

        static PartitionLog Log(LogDirectory directory) => directory.OpenLog(TestDisk.Orders, TestDisk.Id, Waiting, LongAfter);
    }

    private PartitionLog Filled(LogConfig config, long appendedMs = TestBatch.Time)
    {
        var log = _disk.Open(config);
        for (var i = 0; i < 100; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i), nowMs: appendedMs);
        log.HighWatermark = log.LogEndOffset;
        return log;
    }
}
