using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Compaction.CompactionKit;

namespace ActorBroker.Tests.Unit.Journal.Compaction;

/// <summary>The process or the machine stops at each change of the disk that a compaction makes.</summary>
public sealed class CompactionFailureTests
{
    private static readonly LogConfig Config = new()
    {
        SegmentBytes = 250,
        CleanupCompact = true,
        CleanupDelete = false,
        MinCleanableDirtyRatio = 0,
        DeleteRetentionMs = 10,
    };

    [Fact]
    public void A_kill_at_any_step_loses_no_key_and_brings_none_back()
    {
        for (var (step, isFinished) = (0, false); !isFinished; step++)
        {
            var disk = new TestDisk();
            var expected = Prepare(disk, out var log);
            var calls = 0;
            disk.Files.Fault = path => calls++ < step ? null : FaultyFileSystem.InputOutputError(path);
            isFinished = TryCompact(log);
            disk.Files.Fault = null;
            Check(disk, expected, $"killed at call {step}");
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_power_cut_at_any_step_loses_no_key_and_brings_none_back(int? seed)
    {
        for (var (step, isFinished) = (0, false); !isFinished; step++)
        {
            var disk = new TestDisk();
            var expected = Prepare(disk, out var log);
            var changes = 0;
            disk.Files.PowerFails = () => changes++ == step;
            Assert.True(TryCompact(log));
            isFinished = changes <= step;
            disk.Files.CutPower(seed is { } known ? new Random(known + step) : null);
            Check(disk, expected, $"power cut at change {step}");
        }
    }

    [Fact]
    public void On_a_full_disk_the_log_stays_as_it_is()
    {
        var disk = new TestDisk();
        var expected = Prepare(disk, out var log);
        disk.Files.FreeBytes = 10;
        Assert.Equal(LogStorageFailure.DiskFull, Assert.Throws<LogStorageException>(() => log.Compact(TestBatch.Time + 20)).Failure);
        Assert.Equal(10, disk.Files.FreeBytes); // Left for the log's owner.
        Assert.Equal(log.SegmentCount, disk.Names().Length);
        Assert.Equal(expected, log.Table());
        disk.Files.FreeBytes = long.MaxValue;
        Assert.True(log.Compact(TestBatch.Time + 20));
        Assert.Equal(expected, log.Table());
    }

    /// <summary>The second compaction removes the tombstones that the first one has marked, and values from several segments.</summary>
    private static SortedDictionary<string, string> Prepare(TestDisk disk, out PartitionLog log)
    {
        log = disk.Open(Config);
        for (var i = 0; i < 6; i++) log.Append(Batch(($"{i % 3}", $"{i}"), ("gone", $"{i}")));
        log.Append(Batch(("gone", null)));
        log.Append(Batch(("0", "new")));
        log.Append(Batch(("0", "newer"), ("x", "1")));
        log.Commit();
        Assert.True(log.Compact());
        for (var i = 0; i < 6; i++) log.Append(Batch(($"{i % 3}", $"{i + 10}")));
        log.Append(Batch(("1", null)));
        log.Append(Batch(("y", "1"), ("z", "1")));
        log.Append(Batch(("y", "2"), ("z", "2")));
        log.Commit();
        disk.Files.FlushDirectory(TestDisk.Folder);
        var table = log.Table();
        Assert.Equal(["0", "2", "x", "y", "z"], table.Keys);
        return table;
    }

    private static bool TryCompact(PartitionLog log)
    {
        try
        {
            return log.Compact(TestBatch.Time + 20);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static void Check(TestDisk disk, SortedDictionary<string, string> expected, string when)
    {
        // After a kill the checkpoints may be as old as the log.
        using var log = disk.Open(Config);
        Assert.True(expected.SequenceEqual(log.Table()), when);
        Assert.Equal(log.SegmentCount, disk.Names().Length);
        log.Commit();
        log.Compact(TestBatch.Time + 40);
        Assert.True(expected.SequenceEqual(log.Table()), $"{when}, after the next compaction");
        Assert.Equal(log.LogEndOffset, log.Append(Batch(("after", "1"))).BaseOffset);
    }
}
