using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Damage to an active segment that has also lost its frames.</summary>
public sealed class UnframedBatchTests
{
    private static readonly int BatchBytes = TestBatch.Of(1).Length;

    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Later_batches_that_were_misdirected_to_an_earlier_place_do_not_pass_for_the_end_of_a_gap(int count)
    {
        var log = _disk.Open();
        log.AppendMany(20);
        log.Close(clean: true);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(15 * BatchBytes, count * BatchBytes).CopyTo(bytes.AsSpan(5 * BatchBytes));
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);
        _disk.DeleteAll(SegmentName.Frames);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal([(5, 5 + count)], reopened.Corrupt());
        Assert.Equal(20, reopened.LogEndOffset.Value);
    }

    /// <summary>The write misses its own place, so no later batch has the offsets that it has overwritten.</summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 0)]
    [InlineData(2, 3)]
    public void A_write_that_lands_on_the_batches_before_it_leaves_no_silent_gap(int count, int later)
    {
        var log = _disk.Open();
        log.AppendMany(10 + count + later);
        log.Close(clean: true);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        var written = bytes.AsSpan(10 * BatchBytes, count * BatchBytes);
        written.CopyTo(bytes.AsSpan((10 - count) * BatchBytes));
        written.Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);
        _disk.DeleteAll(SegmentName.Frames);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal(10 - count, reopened.Corrupt() is [var first, ..] ? first.From : reopened.Damage.LostTail?.From.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_write_that_lands_on_the_batch_after_it_leaves_no_silent_gap(bool isKnownAsFlushed)
    {
        var log = _disk.Open();
        log.AppendMany(10);
        log.Close(clean: true);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(4 * BatchBytes, BatchBytes).CopyTo(bytes.AsSpan(5 * BatchBytes));
        bytes.AsSpan(4 * BatchBytes, BatchBytes).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);
        _disk.DeleteAll(SegmentName.Frames);
        _disk.Reboot();

        using var reopened = _disk.Open(checkpoint: isKnownAsFlushed ? log.Checkpoint : default);

        Assert.True(isKnownAsFlushed ? reopened.Damage.Contains(new(5)) : reopened.LogEndOffset.Value <= 5);
    }

    [Fact]
    public void A_write_that_lands_just_before_the_first_intact_frame_leaves_no_silent_gap()
    {
        var log = _disk.Open();
        log.AppendMany(20);
        log.Roll(TestBatch.Time);
        log.Commit();
        log.Close(clean: true);
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(3 * BatchBytes, 2 * BatchBytes).CopyTo(bytes.AsSpan(14 * BatchBytes));
        bytes.AsSpan(3 * BatchBytes, 2 * BatchBytes).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);
        _disk.DeleteAll(SegmentName.Frames);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);
        reopened.Scrub();

        Assert.True(reopened.Damage.Contains(new(14)) && reopened.Damage.Contains(new(15)), string.Join(',', reopened.Corrupt()));
    }

    /// <summary>With <c>write.caching</c>, a follower's gaps are committed long before their frames are written.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_torn_write_casts_no_doubt_on_the_unflushed_gaps_of_a_compacted_log(bool reboots)
    {
        var config = new LogConfig { CleanupCompact = true };
        var log = _disk.Open(config);
        for (var offset = 0; offset <= 10; offset += 2)
        {
            var batch = TestBatch.Of(1);
            RecordBatchPatch.AssignOffset(batch, new(offset), Epoch.Zero);
            Assert.True(log.TryStageFromLeader(batch, TestBatch.Time));
            log.WriteStaged(TestBatch.Time);
        }
        log.HighWatermark = new(9);
        log.Dispose();
        _disk.Truncate(_disk.PathOf(0), (6 * BatchBytes) - 5);
        if (reboots) _disk.Reboot();

        using var reopened = _disk.Open(config, log.Checkpoint);

        Assert.Empty(reopened.Corrupt());
        Assert.Null(reopened.Damage.LostTail);
        Assert.Equal(5, reopened.ReadAll().Count);
    }

    [Fact]
    public void The_high_watermark_confirms_the_offset_of_a_last_batch_after_corrupt_bytes()
    {
        var log = _disk.Open();
        log.AppendMany(5);
        log.HighWatermark = log.LogEndOffset;
        log.Dispose();
        var bytes = _disk.Files.ReadAll(_disk.PathOf(0));
        bytes.AsSpan(3 * BatchBytes, BatchBytes).Clear();
        _disk.Files.WriteAll(_disk.PathOf(0), bytes);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal([(3, 4)], reopened.Corrupt());
        Assert.Equal(5, reopened.LogEndOffset.Value);
    }
}
