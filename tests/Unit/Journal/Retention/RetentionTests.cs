using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Retention;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Retention;

public sealed class RetentionTests
{
    private static readonly int Batch = TestBatch.Of(1).Length;

    private readonly TestDisk _disk = new();

    [Fact]
    public void Segments_older_than_retention_ms_are_deleted()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = 1000 });
        // Record i has the time Time + i.
        log.ApplyRetention(TestBatch.Time + 1009);
        Assert.Equal(0, log.LogStartOffset.Value);
        log.ApplyRetention(TestBatch.Time + 1010);
        Assert.Equal(10, log.LogStartOffset.Value);
        Assert.Equal(9, log.SegmentCount);
    }

    [Fact]
    public void When_all_records_are_too_old_the_log_is_empty_and_keeps_its_end_offset()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = 1000 });
        log.ApplyRetention(TestBatch.Time + 100_000);
        Assert.Equal(100, log.LogStartOffset.Value);
        Assert.Equal(100, log.LogEndOffset.Value);
        Assert.Equal(["00000000000000000100.log"], _disk.Names());
        Assert.Equal(100, log.Append(TestBatch.Of(1)).BaseOffset.Value);
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(100, log.LogStartOffset.Value);
    }

    [Fact]
    public void The_oldest_segments_are_deleted_while_the_rest_has_at_least_retention_bytes()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1, RetentionBytes = 35 * Batch });
        log.ApplyRetention(TestBatch.Time);
        Assert.Equal(60, log.LogStartOffset.Value);
        Assert.Equal(40 * Batch, log.SizeBytes);
    }

    [Theory]
    [InlineData(true, 2000, 2000)]
    [InlineData(true, 10, 0)]
    [InlineData(false, 2000, 0)]
    public void With_retention_consumed_a_drained_active_segment_is_deleted_unless_it_is_small(bool consumed, int records, long first)
    {
        using var log = _disk.Open(new LogConfig { DeletesConsumed = consumed, RetentionMs = -1, FileDeleteDelayMs = 0 });
        for (var i = 0; i < records; i++) log.Append(TestBatch.Of(1));
        var end = log.HighWatermark = log.LogEndOffset;
        Assert.Equal(Offset.Zero, log.ReclaimableEnd(end + -1));
        Assert.Equal(records > 10 ? end : Offset.Zero, log.ReclaimableEnd(end));
        log.AdvanceLogStart(end + -1, TestBatch.Time);
        Assert.Equal(Offset.Zero, log.FirstSegmentOffset);

        log.AdvanceLogStart(end, TestBatch.Time);
        Assert.Equal([$"{first:D20}.log"], _disk.Names());
        Assert.Equal(end, log.Append(TestBatch.Of(1)).BaseOffset);
    }

    /// <summary>Without it, a longer log of an older epoch would win an election.</summary>
    [Fact]
    public void A_drained_log_keeps_the_epoch_of_its_last_record()
    {
        var config = new LogConfig { RetentionMs = -1 };
        var log = _disk.Open(config);
        log.Append(TestBatch.Of(3), epoch: 1);
        log.Append(TestBatch.Of(3), epoch: 2);
        log.AdvanceLogStart(log.LogEndOffset, TestBatch.Time);
        Assert.Equal(new(2), log.Epochs.At(new(5)));

        log.Close(clean: true);
        using var reopened = _disk.Open(config);
        Assert.Equal(new(2), reopened.Epochs.At(new(5)));
        Assert.Equal(new(6), reopened.LogStartOffset);
    }

    [Fact]
    public void Records_above_the_high_watermark_are_kept()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = 1000 });
        log.HighWatermark = new(25);
        log.ApplyRetention(TestBatch.Time + 100_000);
        Assert.Equal(20, log.LogStartOffset.Value);
    }

    [Fact]
    public void Retention_deletes_no_segments_of_a_compacted_topic()
    {
        using var log =
            Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = 1, CleanupDelete = false, CleanupCompact = true });
        log.ApplyRetention(TestBatch.Time + 100_000);
        Assert.Equal(0, log.LogStartOffset.Value);
    }

    [Fact]
    public void DeleteRecords_advances_the_log_start_and_deletes_segments_below_it()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1 });
        Assert.True(log.AdvanceLogStart(new(37), TestBatch.Time));
        Assert.Equal(37, log.LogStartOffset.Value);
        Assert.Equal(7, log.SegmentCount);
        Assert.False(log.TryRead(new(36), new(100), 1000, true, out _));
        Assert.False(log.AdvanceLogStart(new(101), TestBatch.Time));
        Assert.True(log.AdvanceLogStart(new(20), TestBatch.Time));
        Assert.Equal(37, log.LogStartOffset.Value);
    }

    /// <summary>The checkpoint files have all partitions of the directory, and each write flushes them.</summary>
    [Fact]
    public void A_log_start_survives_a_power_cut_and_an_older_checkpoint()
    {
        var config = new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1 };
        var log = _disk.Open(config);
        log.AppendMany(100);
        log.AdvanceLogStart(new(37), TestBatch.Time);
        var older = log.Checkpoint;
        log.AdvanceLogStart(new(53), TestBatch.Time);
        _disk.Files.CutPower();
        Assert.Equal(53, _disk.Open(config, older).LogStartOffset.Value);
    }

    [Fact]
    public void Files_of_deleted_segments_are_renamed_and_removed_after_the_delay()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 50 * Batch, RetentionMs = -1, FileDeleteDelayMs = 60_000 });
        var later = TestBatch.Time + 1060;
        log.AdvanceLogStart(new(50), later);
        Assert.Equal(["00000000000000000000.log.deleted"], _disk.Names(".log.deleted"));
        log.ApplyRetention(later + 59_999);
        Assert.NotEmpty(_disk.Names(".deleted"));
        log.ApplyRetention(later + 60_000);
        Assert.Empty(_disk.Names(".deleted"));
    }

    [Fact]
    public void A_deleted_segment_can_be_read_until_the_range_is_disposed()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 50 * Batch, RetentionMs = 1000, FileDeleteDelayMs = 0 });
        var range = log.Read(7);
        log.ApplyRetention(TestBatch.Time + 1060);
        log.ApplyRetention(TestBatch.Time + 1061);
        Assert.NotEmpty(_disk.Names(".log.deleted"));
        Assert.Equal(43, TestBatch.Split(range.ToArray()).Count);

        range.Dispose();
        log.ApplyRetention(TestBatch.Time + 1062);
        Assert.Empty(_disk.Names(".deleted"));
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Retention_equals_that_of_a_simple_model() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var segments = new List<Facts>();
        var offset = 0L;
        for (var i = random.Next(1, 8); i > 0; i--)
        {
            segments.Add(new(new(offset), random.Next(100), random.Next(100)));
            offset += random.Next(1, 10);
        }
        var end = new Offset(offset);
        var start = new Offset(random.NextInt64(offset));
        var watermark = new Offset(random.NextInt64(offset + 1));
        var config = new LogConfig { RetentionMs = random.Next(-1, 100), RetentionBytes = random.Next(-1, 400) };
        const long Now = 120;

        var (count, _) = RetentionPolicy.Expired(segments, start, end, watermark, config, Now);

        bool MayGo(int i) => End(i) <= watermark && (i < segments.Count - 1 || segments[i].SizeBytes > 0);
        bool IsOld(int i) => config.RetentionMs >= 0 && Now - segments[i].AgeTimestampMs > config.RetentionMs;
        bool IsSuperfluous(int i) =>
            config.RetentionBytes >= 0 && segments.Skip(i + 1).Sum(later => later.SizeBytes) >= config.RetentionBytes;
        bool IsBelow(int i) => i < segments.Count - 1 && End(i) <= start;
        int Prefix(Func<int, bool> condition) =>
            Enumerable.Range(0, segments.Count).TakeWhile(i => MayGo(i) && condition(i)).Count();
        Offset End(int i) => i + 1 < segments.Count ? segments[i + 1].BaseOffset : end;
        Assert.Equal(new[] { Prefix(IsOld), Prefix(IsSuperfluous), Prefix(IsBelow) }.Max(), count);
    });

    [Fact]
    public void A_failed_rename_does_not_keep_the_other_expired_segments_on_the_disk()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1, FileDeleteDelayMs = 0 });
        log.Flush();
        _disk.Files.FailRename = _ => true;
        Assert.Throws<LogStorageException>(() => log.AdvanceLogStart(new(50), TestBatch.Time));

        log.ApplyRetention(TestBatch.Time);

        Assert.Equal(5, _disk.Names().Length);
    }

    [Fact]
    public void The_removal_of_a_segment_that_could_not_be_renamed_spares_a_new_one_with_its_name()
    {
        var config = new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1, FileDeleteDelayMs = 1000 };
        using (var log = Filled(config))
        {
            _disk.Files.FailRename = _ => true;
            Assert.Throws<LogStorageException>(() => log.AdvanceLogStart(new(50), TestBatch.Time));
            _disk.Files.FailRename = null;
            log.ResetTo(new(10), TestBatch.Time);
            log.Append(TestBatch.Of(1));

            log.ApplyRetention(TestBatch.Time + 1000);
        }

        Assert.Equal(["00000000000000000010.log"], _disk.Names());
    }

    [Fact]
    public void Expired_segments_that_can_not_be_renamed_do_not_prevent_a_truncation()
    {
        using var log = Filled(new LogConfig { SegmentBytes = 10 * Batch, RetentionMs = -1 });
        _disk.Files.FailRename = _ => true;
        Assert.Throws<LogStorageException>(() => log.AdvanceLogStart(new(50), TestBatch.Time));

        Assert.Equal(95, log.TruncateTo(new(95), TestBatch.Time).Value);
    }

    private sealed record Facts(Offset BaseOffset, long SizeBytes, long AgeTimestampMs) : ISegmentFacts
    {
        public long FirstTimestampMs => AgeTimestampMs;

        public long LastWriteMs => AgeTimestampMs;
    }

    private PartitionLog Filled(LogConfig config)
    {
        var log = _disk.Open(config);
        for (var i = 0; i < 100; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
        log.HighWatermark = log.LogEndOffset;
        return log;
    }
}
