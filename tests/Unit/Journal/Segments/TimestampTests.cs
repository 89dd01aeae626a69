using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Support.Seeds;

namespace ActorBroker.Tests.Unit.Journal.Segments;

public sealed class TimestampTests
{
    private readonly TestDisk _disk = new();

    [Fact]
    [Trait("Category", "Property")]
    public void The_search_for_a_timestamp_finds_the_same_record_as_a_linear_scan() => ForAnySeed(seed =>
    {
        var random = new Random(seed);
        var disk = new TestDisk();
        var config = new LogConfig { SegmentBytes = 1000 };
        var log = disk.Open(config);
        var times = new List<long>();
        for (var i = 0; i < 50; i++)
        {
            var batch = Enumerable.Range(0, 1 + random.Next(3)).Select(_ => (long)random.Next(1000)).ToArray();
            times.AddRange(batch);
            log.Append(TestBatch.Timed(batch));
        }
        if (random.Next(2) == 0)
        {
            log.Close(clean: true);
            log = disk.Open(config);
        }
        log.HighWatermark = log.LogEndOffset;
        log.AdvanceLogStart(new(random.Next(30)), TestBatch.Time);
        var start = (int)log.LogStartOffset.Value;
        for (var time = -1; time < 1002; time += 7)
        {
            var expected = times.FindIndex(start, each => each >= time);
            var found = log.OffsetForTimestamp(time);
            Assert.Equal(expected, found?.Offset.Value ?? -1);
            if (expected >= 0) Assert.Equal(times[expected], found!.Value.TimestampMs);
        }
    });

    [Fact]
    public void Of_several_records_with_the_highest_timestamp_the_first_is_found()
    {
        using var log = _disk.Open();
        Assert.Null(log.RecordWithMaxTimestamp());
        log.Append(TestBatch.Timed(5, 9, 7));
        log.Append(TestBatch.Timed(9, 8), epoch: 3);
        Assert.Equal(new FoundRecord(new(1), 9, new(0)), log.RecordWithMaxTimestamp());
    }

    [Fact]
    public void The_search_for_a_timestamp_decompresses_a_batch()
    {
        using var log = _disk.Open();
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Codec = CompressionCodec.Gzip });
        foreach (var time in new[] { 10, 20, 30 }) builder.Append(time, default, "value"u8.ToArray());
        log.Append(builder.Build());
        Assert.Equal(1, log.OffsetForTimestamp(15)!.Value.Offset.Value);
    }

    [Fact]
    public void With_LogAppendTime_a_batch_gets_the_brokers_time_and_a_new_crc()
    {
        using var log = _disk.Open(new LogConfig { TimestampType = TimestampType.LogAppendTime });
        var batch = TestBatch.Timed(5, 6);
        var appended = log.Append(batch, nowMs: 7000);
        Assert.Equal(7000, appended.LogAppendTimeMs);
        var stored = TestBatch.Split(log.ReadAll()[0])[0];
        Assert.Equal(TimestampType.LogAppendTime, stored.Header.Attributes.TimestampType);
        Assert.Equal(7000, stored.Header.MaxTimestampMs);
        Assert.Equal(RecordBatchHeader.ComputeCrc(stored.Bytes), stored.Header.Crc);
        Assert.Equal(new FoundRecord(new(0), 7000, Epoch.Zero), log.OffsetForTimestamp(6999));
    }

    [Fact]
    public void A_search_for_the_highest_timestamp_skips_a_segment_that_is_deleted_meanwhile()
    {
        var config = new LogConfig { SegmentBytes = 1000, RetentionMs = -1, FileDeleteDelayMs = 0 };
        var log = _disk.Open(config);
        for (var i = 0; i < 60; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
        log.Close(clean: true);
        using var reopened = _disk.Open(config);
        _disk.Files.WatchReads(_ =>
        {
            _disk.Files.Watch = null;
            reopened.AdvanceLogStart(reopened.Segments.All[2].BaseOffset, TestBatch.Time);
        });
        Assert.Equal(59, reopened.RecordWithMaxTimestamp()!.Value.Offset.Value);
    }

    [Fact]
    public void With_damaged_frames_all_records_are_found_and_none_is_deleted_early()
    {
        var config = new LogConfig { SegmentBytes = 1000, RetentionMs = 1000 };
        var log = _disk.Open(config);
        for (var i = 0; i < 60; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
        log.Close(clean: true);
        var index = _disk.PathOf(0, ".frames");
        for (var bit = 0; bit < _disk.Files.ReadAll(index).Length * 8; bit += 5)
        {
            _disk.Files.FlipBit(index, bit);
            using (var reopened = _disk.Open(config))
            {
                for (var i = 0; i < 60; i += 4)
                    Assert.Equal(i, reopened.OffsetForTimestamp(TestBatch.Time + i)!.Value.Offset.Value);
                reopened.HighWatermark = reopened.LogEndOffset;
                reopened.ApplyRetention(TestBatch.Time + 1000);
                Assert.Equal(0, reopened.LogStartOffset.Value);
            }
            _disk.Files.FlipBit(index, bit);
        }
    }
}
