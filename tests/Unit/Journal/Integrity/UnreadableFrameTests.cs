using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>No unreadable frame may change a result.</summary>
public sealed class UnreadableFrameTests
{
    private const int Batches = 100;
    private const int MagicPosition = 16;
    private static readonly LogConfig Config = new() { SegmentBytes = Batches * TestBatch.Of(1).Length };

    [Fact]
    public void Each_offset_and_each_timestamp_is_found()
    {
        foreach (var log in WithEachUnreadableEntry())
            for (var offset = 0; offset < Batches; offset++)
            {
                using var range = log.Read(offset, maxBytes: 1_000);
                Assert.Equal(offset, range.FirstOffset.Value);
                Assert.InRange(range.LengthBytes, 1, 1_000);
                Assert.Equal(offset, log.OffsetForTimestamp(TestBatch.Time + offset)?.Offset.Value);
            }
    }

    [Fact]
    public void A_truncation_ends_at_its_offset_and_later_records_are_found()
    {
        foreach (var log in WithEachUnreadableEntry())
        {
            Assert.Equal(5, log.TruncateTo(new(5), TestBatch.Time).Value);
            log.AppendMany(Batches, valueBytes: 3);
            for (var offset = 0; offset < 5 + Batches; offset++)
            {
                using var range = log.Read(offset);
                Assert.Equal(offset, range.FirstOffset.Value);
            }
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_segment_whose_timestamps_are_unknown_neither_expires_nor_is_skipped(bool isLogUnreadable, bool isIndexZeroed)
    {
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var config = Config with { RetentionMs = TimeSpan.MillisecondsPerDay };
        var disk = new TestDisk();
        using (var filled = disk.Open(config))
        {
            filled.Append(TestBatch.Of(1, timestampMs: nowMs - (2 * config.RetentionMs)));
            for (var i = 0; i < Batches; i++) filled.Append(TestBatch.Of(1, timestampMs: nowMs));
            filled.Close(clean: true);
        }
        using var log = disk.Open(config);
        log.HighWatermark = log.LogEndOffset;
        var secondBatch = TestBatch.Of(1).Length;
        var index = disk.PathOf(0, SegmentName.Frames);
        if (isIndexZeroed) disk.Files.WriteAll(index, new byte[disk.Files.ReadAll(index).Length]);
        else disk.Files.MakeUnreadable(index, 0..1);
        if (isLogUnreadable) disk.Files.MakeUnreadable(disk.PathOf(0), secondBatch..(secondBatch + 1));
        else disk.Files.FlipBit(disk.PathOf(0), 8 * (secondBatch + MagicPosition));

        Assert.Throws<LogStorageException>(() => log.OffsetForTimestamp(nowMs));
        log.ApplyRetention(nowMs);
        Assert.Equal(0, log.LogStartOffset.Value);
    }

    private static IEnumerable<PartitionLog> WithEachUnreadableEntry()
    {
        for (var entry = 0; ; entry++)
        {
            var disk = new TestDisk();
            using (var filled = disk.Open(Config))
            {
                for (var i = 0; i < Batches + 1; i++) filled.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
                filled.Close(clean: true);
            }
            using var log = disk.Open(Config);
            var segment = log.Segments.All[0];
            if (entry == segment.Frames.View.Count + 1) yield break;
            disk.Files.MakeUnreadable(
                disk.PathOf(0, SegmentName.Frames), (entry * Frame.EntryBytes)..((entry * Frame.EntryBytes) + 1));
            yield return log;
        }
    }
}
