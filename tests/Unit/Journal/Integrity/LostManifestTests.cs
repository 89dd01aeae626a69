using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>A log without its manifest knows only the segments and the leader epochs that its other files show.</summary>
public sealed class LostManifestTests
{
    private static readonly LogConfig Config = new() { CleanupCompact = true, MinCleanableDirtyRatio = 0 };

    private readonly TestDisk _disk = new();

    [Fact]
    public void A_log_without_any_batch_is_repaired()
    {
        using var source = Filled(new());
        using var filled = Filled(_disk);
        filled.Close(clean: true);
        foreach (var suffix in (string[])[SegmentName.Log, SegmentName.Frames]) _disk.Files.Lose(_disk.PathOf(0, suffix));
        _disk.DeleteManifest();
        using var log = _disk.Open(Config, filled.Checkpoint with { HighWatermark = filled.LogEndOffset });

        log.RepairFrom(source);

        Assert.Equal(source.Records(), log.Records());
    }

    [Fact]
    public void A_compacted_log_is_repaired_from_one_that_still_has_batches_of_earlier_epochs()
    {
        using var source = Filled(new());
        using var filled = Filled(_disk);
        Assert.True(filled.Compact());
        filled.Close(clean: true);
        _disk.Files.FlipBit(_disk.PathOf(0), bit: 8 * 65);
        _disk.DeleteManifest();
        using var log = _disk.Open(Config, filled.Checkpoint);
        log.Scrub();

        log.RepairFrom(source);

        Assert.Equal(source.Records(), log.Records());
    }

    /// <summary>The old files keep their names if another process uses them, or if the power fails before the folder is flushed.</summary>
    [Theory]
    [InlineData(SegmentName.Log)]
    [InlineData(SegmentName.Frames)]
    public void A_repaired_segment_takes_precedence_over_what_is_left_of_the_corrupt_one(string suffix)
    {
        using var source = Filled(new());
        using var repaired = Filled(_disk);
        _disk.Files.FlipBit(_disk.PathOf(0), bit: 8 * 65);
        var path = _disk.PathOf(0, suffix);
        var leftover = _disk.Files.ReadAll(path);
        repaired.Scrub();
        repaired.RepairFrom(source);
        repaired.Close(clean: true);
        _disk.Files.Restore(path, leftover);
        _disk.DeleteManifest();

        using var log = _disk.Open(Config, repaired.Checkpoint);

        Assert.Equal(source.Records(), log.Records());
    }

    /// <summary>The copied batches may be less compacted. If the cleaner skipped them, a value would outlive its tombstone.</summary>
    [Fact]
    public void A_repair_that_the_manifest_has_missed_is_compacted_again()
    {
        using var source = Filled(new());
        using var filled = Filled(_disk);
        Assert.True(filled.Compact());
        filled.Close(clean: true);
        _disk.Files.Lose(_disk.PathOf(0));
        using (var killed = _disk.Open(Config, filled.Checkpoint))
        {
            killed.PrepareRepair(killed.Damage.Ranges[0], TestBatch.Time);
            using var repair = new SegmentRepair(killed, Offset.Zero, TestBatch.Time) { IsOfLog = true };
            while (!repair.IsDone) TestRepairs.Advance(repair, source);
        }
        using var log = _disk.Open(Config, filled.Checkpoint);
        log.Commit();

        log.Compact();

        Assert.Equal("2", Assert.Single(log.Records()).Value);
    }

    /// <summary>The log has one key in three epochs, and an empty active segment.</summary>
    private static PartitionLog Filled(TestDisk disk)
    {
        var log = disk.Open(Config);
        for (var epoch = 0; epoch < 3; epoch++) log.Append(CompactionKit.Batch(("key", $"{epoch}")), epoch);
        log.Roll(TestBatch.Time);
        log.Commit();
        return log;
    }
}
