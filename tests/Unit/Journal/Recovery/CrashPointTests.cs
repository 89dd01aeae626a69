using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Stops each change of a log at each of its calls to the disk. The log must then be as it was before, as it is afterwards, or in
/// between, with nothing reported as lost.</summary>
public sealed class CrashPointTests
{
    private static readonly LogConfig Config = new()
    {
        SegmentBytes = 600,
        FlushMessages = 1,
        FileDeleteDelayMs = 0,
        RetentionMs = -1,
        MinCleanableDirtyRatio = 0,
    };

    public enum Change
    {
        FirstAppend,
        Append,
        AppendInNewEpoch,
        Roll,
        TruncateActive,
        TruncateSegments,
        ResetForward,
        ResetBackward,
        DeleteRecords,
        Compact,
        Repair,
        RebuildFrames,
        Close,
    }

    public enum Crash
    {
        Kill,
        PowerCutLosesAll,
        PowerCutTears,
    }

    public static IEnumerable<object[]> Cases =>
        from change in Enum.GetValues<Change>() from crash in Enum.GetValues<Crash>() select new object[] { change, crash };

    public static IEnumerable<object[]> Failures =>
        from change in Enum.GetValues<Change>()
        from isDiskFull in new[] { false, true }
        from isRetried in new[] { false, true }
        where !isRetried || change > Change.Roll // Another append would write other offsets.
        select new object[] { change, isDiskFull, isRetried };

    [Theory]
    [MemberData(nameof(Cases))]
    public void A_crash_at_any_step_leaves_the_old_log_or_the_new_one(Change change, Crash crash)
    {
        var before = Batches(Prepared(new TestDisk(), change, isDamaged: false));
        var finished = Prepared(new TestDisk(), change, isDamaged: false);
        Apply(finished, change);
        var after = Batches(finished);
        var steps = 0;
        for (var isFinished = false; !isFinished; steps++)
            for (var seed = 0; seed < (crash == Crash.PowerCutTears ? 5 : 1); seed++)
            {
                var disk = new TestDisk();
                var log = Prepared(disk, change, isDamaged: true);
                var checkpoint = log.Checkpoint;
                isFinished = RunUntil(disk, steps, crash, new Random((100 * steps) + seed), () => Apply(log, change));

                // The superblock may be older than the change, or lost.
                Check(disk, seed % 2 == 0 ? checkpoint : default, change, before, after, isFinished);
            }
        Assert.True(steps > 2, $"{change} has made only {steps} calls");
    }

    /// <summary>On Windows, a file that stays open keeps its partition from being deleted, and from being created again.</summary>
    [Theory]
    [MemberData(nameof(Failures))]
    public void A_failure_at_any_step_loses_nothing_and_leaves_no_file_open(Change change, bool isDiskFull, bool isRetried)
    {
        var before = Batches(Prepared(new TestDisk(), change, isDamaged: false));
        var finished = Prepared(new TestDisk(), change, isDamaged: false);
        Apply(finished, change);
        var after = Batches(finished);
        foreach (var failedCalls in (int[])[1, 2, 3, int.MaxValue])
            for (int step = 0, calls = 0; calls >= step; step++)
            {
                var disk = new TestDisk();
                var log = Prepared(disk, change, isDamaged: true);
                calls = 0;
                disk.Files.Fault = path => calls++ - step is >= 0 and var failed && failed < failedCalls ? FailureOf(path) : null;
                var failure = Record.Exception(() => Apply(log, change));
                disk.Files.Fault = null;
                var isRepeated = isRetried && failure is not null && !log.IsOffline;
                if (isRepeated) Apply(log, change);
                log.Close(clean: true);

                Assert.True(failure is null or IOException, $"{failure}");
                Assert.True(disk.Files.OpenFiles == 0, $"{disk.Files.OpenFiles} files stay open after step {step}: {failure}");
                // A second compaction may merge more segments, and drop the empty batches that ended them.
                Check(disk, log.Checkpoint, change, before, after, isFinished: failure is null || (isRepeated && change != Change.Compact));
            }

        IOException FailureOf(string path) =>
            isDiskFull ? new IOException($"No space left on device : '{path}'", 28) : SharingViolations.InUse(path);
    }

    /// <returns>True if the change has finished before the step.</returns>
    private static bool RunUntil(TestDisk disk, int step, Crash crash, Random random, Action change)
    {
        var calls = 0;
        if (crash == Crash.Kill)
        {
            disk.Files.Fault = path => calls++ < step ? null : new ProcessKilled();
            var failure = Record.Exception(change);
            Assert.True(failure is null || calls > step, $"{failure}");
            disk.Files.Fault = null;
        }
        else
        {
            disk.Files.PowerFails = () => calls++ == step;
            change();
            disk.Files.CutPower(crash == Crash.PowerCutTears ? random : null);
        }
        return calls <= step;
    }

    private static void Check(
        TestDisk disk, LogCheckpoint checkpoint, Change change, List<string> before, List<string> after, bool isFinished)
    {
        using (var log = disk.Open(Config, checkpoint))
        {
            Assert.Null(log.Damage.LostTail);
            log.Scrub();
            if (change == Change.Repair && !isFinished) log.RepairFrom(Prepared(new TestDisk(), change, isDamaged: false));
            Assert.Empty(log.Corrupt());
            var found = Batches(log);
            if (isFinished) Assert.Equal(after, found);
            Assert.Empty(found.Except(before.Union(after)));
            Assert.Empty(before.Intersect(after).Except(found));
            if (change != Change.Compact) Assert.Equal(log.LogEndOffset - log.LogStartOffset, found.Count);
            foreach (var header in log.ReadAll().Select(batch => TestBatch.Header(batch)))
                Assert.Equal(header.LeaderEpoch, log.Epochs.At(header.BaseOffset));
            log.Append(TestBatch.Of(1), epoch: 20);
            log.Flush();
            after = Batches(log);
        }
        disk.Files.CutPower();
        using var again = disk.Open(Config);
        Assert.Equal(after, Batches(again));
        Assert.Equal(again.Segments.All.Count(segment => segment.HasFiles), disk.Names().Length);
    }

    private static List<string> Batches(PartitionLog log) => [.. log.ReadAll().Select(Convert.ToHexString)];

    private static PartitionLog Prepared(TestDisk disk, Change change, bool isDamaged)
    {
        var log = disk.Open(Config with { CleanupCompact = change == Change.Compact, HasKeyIndex = change == Change.Compact });
        if (change == Change.FirstAppend) return log;
        for (var i = 0; i < 24; i++) log.Append(CompactionKit.Batch(($"{i % 5}", $"{i}")), epoch: i / 5);
        log.Append(new ControlRecord(ControlRecordType.Abort, 0).ToBatch(TestBatch.Time, producerId: 7, producerEpoch: 0), epoch: 4);
        log.Commit();
        if (change == Change.ResetBackward) log.AdvanceLogStart(new(10), TestBatch.Time);
        if (isDamaged && change == Change.Repair) disk.Files.FlipBit(disk.PathOf(0), 8 * 200);
        if (change == Change.RebuildFrames)
        {
            log.Close(clean: true);
            log = disk.Open(Config, log.Checkpoint);
            if (isDamaged) disk.Files.FlipBit(disk.PathOf(0, ActorBroker.Journal.Segments.SegmentName.Frames), 8 * 150);
        }
        log.Scrub();
        return log;
    }

    private static void Apply(PartitionLog log, Change change)
    {
        switch (change)
        {
            case Change.FirstAppend or Change.Append: Append(batches: 1, epoch: 4); break;
            case Change.AppendInNewEpoch: Append(batches: 2, epoch: 9); break;
            case Change.Roll: Append(batches: 16, epoch: 4); break;
            case Change.TruncateActive: log.TruncateTo(new(23), TestBatch.Time); break;
            case Change.TruncateSegments: log.TruncateTo(new(3), TestBatch.Time, quarantines: true); break;
            case Change.ResetForward: log.ResetTo(new(100), TestBatch.Time); break;
            case Change.ResetBackward: log.ResetTo(new(2), TestBatch.Time); break;
            case Change.DeleteRecords: log.AdvanceLogStart(new(16), TestBatch.Time); break;
            case Change.Compact: Assert.True(log.Compact()); break;
            case Change.Repair: log.RepairFrom(Prepared(new TestDisk(), change, isDamaged: false)); break;
            case Change.RebuildFrames: log.ApplyRetention(TestBatch.Time); break;
            default: log.Close(clean: true); break;
        }

        void Append(int batches, int epoch)
        {
            for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(1), epoch);
            log.Flush();
        }
    }

    /// <summary>It is no storage error, so the log does nothing about it.</summary>
    private sealed class ProcessKilled : Exception;
}
