using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

public sealed class RolledBackFolderTests
{
    private static readonly LogConfig Compacted = new() { SegmentBytes = 1500, CleanupCompact = true, MinCleanableDirtyRatio = 0 };

    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 0)]
    public void A_later_high_watermark_does_not_commit_records_that_a_truncation_has_replaced(bool isRolledBack, long highWatermark)
    {
        var log = _disk.Open();
        log.AppendMany(10);
        log.Flush();
        var copy = Copy();
        log.TruncateTo(new(5), TestBatch.Time);
        log.AppendMany(7, valueBytes: 20);
        log.Commit();
        log.Dispose();
        foreach (var (path, bytes) in isRolledBack ? copy : []) _disk.Files.WriteAll(path, bytes);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal(highWatermark, reopened.HighWatermark.Value);
        Assert.Equal(isRolledBack ? 12 : null, reopened.Damage.LostTail?.Committed.Value);
    }

    [Fact]
    public void An_older_copy_that_is_put_over_a_compacted_log_does_not_replace_its_segments()
    {
        var log = _disk.Open(Compacted);
        AppendKeys(log, 0, 30);
        var copy = Copy();
        AppendKeys(log, 30, 30);
        log.Config = Compacted with { SegmentBytes = 10_000 };
        Assert.True(log.Compact());
        var expected = log.Records();
        log.Close(clean: true);
        foreach (var (path, bytes) in copy) _disk.Files.WriteAll(path, bytes);

        using var reopened = _disk.Open(Compacted, log.Checkpoint);

        Assert.Empty(reopened.Damage.Ranges);
        Assert.Equal(expected, reopened.Records());
    }

    [Fact]
    public void A_compacted_segment_that_a_truncation_has_overtaken_is_a_leftover()
    {
        var log = _disk.Open(Compacted with { SegmentBytes = 500 });
        AppendKeys(log, 0, 30);
        log.Config = Compacted;
        var compaction = new LogCompaction(log, log.FindDirty(TestBatch.Time)!.Value, maxKeyBytes: 1 << 20, TestBatch.Time);
        while (compaction.Continue()!.Value.Compacted is null)
        {
        }
        log.TruncateTo(new(2), TestBatch.Time);
        var expected = log.Records();
        log.Dispose();

        using var reopened = _disk.Open(Compacted);

        Assert.Equal(expected, reopened.Records());
    }

    [Fact]
    public void A_segment_from_before_a_truncation_does_not_pass_for_later_records()
    {
        var log = _disk.Open();
        log.AppendMany(10);
        log.Flush();
        var copy = Copy();
        log.TruncateTo(new(5), TestBatch.Time);
        for (var i = 0; i < 5; i++) log.Append(TestBatch.Of(1, 20), epoch: 1);
        log.Close(clean: true);
        foreach (var path in (string[])[_disk.PathOf(0), _disk.PathOf(0, SegmentName.Frames)]) _disk.Files.WriteAll(path, copy[path]);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal(5, reopened.ReadAll().Count);
        Assert.Equal((5, 10), (reopened.Damage.LostTail?.From.Value, reopened.Damage.LostTail?.Flushed.Value));
    }

    [Fact]
    public void Frames_from_before_a_truncation_cost_no_records_and_hide_no_abort()
    {
        var log = _disk.Open();
        log.Append(TransactionLogs.Record(sequence: 0));
        log.AppendMany(3);
        log.Flush();
        var copy = Copy();
        log.TruncateTo(new(1), TestBatch.Time);
        log.Append(new ControlRecord(ControlRecordType.Abort, 0).ToBatch(TestBatch.Time, TransactionLogs.Producer, 0), epoch: 1);
        log.Append(TestBatch.Of(5), epoch: 1);
        log.Commit();
        log.Close(clean: true);
        _disk.Files.WriteAll(_disk.PathOf(0, SegmentName.Frames), copy[_disk.PathOf(0, SegmentName.Frames)]);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal(3, reopened.ReadAll().Count);
        Assert.Equal([TransactionLogs.Producer], TransactionLogs.AbortedAtStart(reopened) ?? []);
    }

    /// <summary>The manifest keeps the lost high watermark until the loss is reported, and the superblock may get ahead of it.</summary>
    [Fact]
    public void A_manifest_does_not_commit_more_than_a_newer_superblock()
    {
        var log = _disk.Open();
        log.AppendMany(10);
        log.Commit();
        log.Manifest.Invalidate();
        log.Close(clean: true);
        var newer = log.Checkpoint with { Truncations = log.Checkpoint.Truncations + 1, HighWatermark = new(4) };

        using var reopened = _disk.Open(checkpoint: newer);

        Assert.Equal(4, reopened.HighWatermark.Value);
    }

    private static void AppendKeys(PartitionLog log, int first, int count)
    {
        foreach (var i in Enumerable.Range(first, count)) log.Append(CompactionKit.Batch((i % 4 == 0 ? $"{i}" : "hot", "value")));
        log.Commit();
    }

    private Dictionary<string, byte[]> Copy() =>
        _disk.Names(suffix: "").Select(name => Path.Combine(TestDisk.Folder, name)).ToDictionary(path => path, _disk.Files.ReadAll);
}
