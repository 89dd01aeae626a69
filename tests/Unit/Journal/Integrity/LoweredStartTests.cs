using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Compaction;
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

    [Fact]
    public void A_crash_before_a_repair_is_installed_keeps_the_epochs()
    {
        using var leader = Filled(new TestDisk(), 0);
        using (var before = Filled(_disk, 30))
        {
            before.LowerLogStart(Offset.Zero);
            var repair = new SegmentRepair(before, Offset.Zero, TestBatch.Time);
            repair.Continue();
            using (var range = leader.Read(0)) repair.Fill(range.ToArray(), leader.HighWatermark);
            while (!repair.IsDone) repair.Continue();
        }
        _disk.Files.CutPower();

        using var log = _disk.Open(Config);
        log.RepairFrom(leader);

        Assert.Equal(leader.Epochs.At(Offset.Zero), log.Epochs.At(Offset.Zero));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_record_that_returns_stays_aborted(bool hasLaterGap)
    {
        using var leader = TransactionLogs.Filled(new TestDisk(), later: 0);
        var gap = EmptyBatches.Of(new(leader.LogEndOffset, leader.LogEndOffset + 2), leader.Epochs);
        Assert.True(!hasLaterGap || leader.TryStageFromLeader(gap, TestBatch.Time));
        leader.WriteStaged(TestBatch.Time);
        leader.Commit();
        using var log = CopiedFromSecondBatch(leader);

        log.LowerLogStart(Offset.Zero);
        log.RepairFrom(leader);

        Assert.Equal([TransactionLogs.Producer], TransactionLogs.AbortedAtStart(log)!);
    }

    [Fact]
    public void A_record_that_returns_keeps_its_transaction_open()
    {
        using var leader = new TestDisk().Open(Config);
        leader.Append(TransactionLogs.Record(0));
        leader.AppendMany(20);
        leader.Commit();
        using var log = CopiedFromSecondBatch(leader);

        log.LowerLogStart(Offset.Zero);
        log.RepairFrom(leader);

        Assert.Equal(Offset.Zero, log.FirstOpenTransaction);
    }

    [Fact]
    public void The_producers_of_deleted_records_stay_known()
    {
        using var leader = Deleted(new TestDisk(), segments: 1);
        using var log = Deleted(_disk, segments: 3);

        log.LowerLogStart(leader.LogStartOffset);
        log.RepairFrom(leader);

        Assert.True(log.Producers.Contains(6));

        static PartitionLog Deleted(TestDisk disk, int segments)
        {
            var filled = disk.Open(Config);
            filled.Append(TestBatch.Idempotent(producerId: 6, epoch: 0, sequence: 0));
            for (var i = 0; i < 25; i++) filled.Append(TestBatch.Of(2));
            filled.Commit();
            filled.AdvanceLogStart(filled.Segments.All[segments].BaseOffset, TestBatch.Time);
            return filled;
        }
    }

    private PartitionLog CopiedFromSecondBatch(PartitionLog leader)
    {
        var log = _disk.Open(leader.Config);
        log.ResetTo(new(1), TestBatch.Time);
        foreach (var batch in leader.ReadAll().Skip(1))
        {
            Assert.True(log.TryStageFromLeader(batch, TestBatch.Time));
            log.WriteStaged(TestBatch.Time);
        }
        log.Commit();
        return log;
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
