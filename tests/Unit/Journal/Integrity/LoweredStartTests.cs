using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>A follower gets back the records that its leader has not deleted.</summary>
public sealed class LoweredStartTests
{
    private static readonly LogConfig Config = new() { SegmentBytes = 5 * TestBatch.Of(2).Length, FlushMessages = 1, RetentionMs = -1 };

    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(0, 30)] // The start of a segment.
    [InlineData(0, 31)] // Within its first batch.
    [InlineData(3, 35)]
    [InlineData(34, 35)]
    public void The_missing_offsets_survive_a_power_cut_and_are_copied_in_segments_of_the_usual_size(long lower, long higher)
    {
        using var leader = Filled(new TestDisk(), lower);
        var before = Filled(_disk, higher);
        var outdated = before.Checkpoint;
        before.LowerLogStart(new(lower));
        if (before.HasBadPrefix)
        {
            before.DropPrefix();
            before.LowerLogStart(new(lower));
        }
        before.Dispose();
        _disk.Files.CutPower();

        using var log = _disk.Open(Config, outdated);
        log.RepairFrom(leader);

        Assert.Equal((lower, false, false), (log.LogStartOffset.Value, log.NeedsRepair, log.Damage.IsStale));
        Assert.Equal(leader.ReadAll(), log.ReadAll());
        Assert.Equal<object>(leader.Epochs.Entries.Cast<object>(), log.Epochs.Entries.Cast<object>());
        Assert.All(log.Segments.All, segment => Assert.InRange(segment.SizeBytes, 0, Config.SegmentBytes));
    }

    [Fact]
    public void A_log_remembers_what_its_own_retention_has_deleted()
    {
        using (var before = Filled(_disk, start: 0))
        {
            before.Config = Config with { RetentionBytes = 3 * Config.SegmentBytes };
            before.ApplyRetention(TestBatch.Time);
            before.AdvanceLogStart(new(35), TestBatch.Time);
        }
        _disk.Files.CutPower();

        using var log = _disk.Open(Config);

        Assert.Equal(new Offset(20), log.ExpiredBelow);
    }

    private static PartitionLog Filled(TestDisk disk, long start)
    {
        var log = disk.Open(Config);
        for (var i = 0; i < 25; i++) log.Append(TestBatch.Of(2), epoch: i / 6);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        log.AdvanceLogStart(new(start), TestBatch.Time);
        return log;
    }
}
