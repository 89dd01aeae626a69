using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Segments;

public sealed class RollingTests
{
    private readonly TestDisk _disk = new();

    [Fact]
    public void A_hundred_records_with_twenty_in_a_segment_are_five_files_named_after_their_first_offsets()
    {
        using var log = _disk.Open(new LogConfig { SegmentBytes = 20 * TestBatch.Of(1).Length });
        log.AppendMany(100);

        Assert.Equal(
            [
                "00000000000000000000.log", "00000000000000000020.log", "00000000000000000040.log",
                "00000000000000000060.log", "00000000000000000080.log",
            ],
            _disk.Names());
        Assert.Equal(5, log.SegmentCount);
        Assert.Equal(100, log.LogEndOffset.Value);
        for (var offset = 0; offset < 100; offset++)
        {
            using var range = log.Read(offset, maxBytes: 1);
            Assert.Equal(offset, range.FirstOffset.Value);
            Assert.Equal(offset / 20 * 20, range.SegmentOffset.Value);
        }
    }

    [Fact]
    public void Batches_that_are_written_together_start_new_segments_as_single_ones_do()
    {
        var config = new LogConfig { SegmentBytes = 3 * TestBatch.Of(1).Length };
        using var log = _disk.Open(config);
        for (var i = 0; i < 10; i++)
        {
            var batch = TestBatch.Of(1);
            Assert.Equal(i, log.Stage(batch, TestBatch.Header(batch), Epoch.Zero, TestBatch.Time).BaseOffset.Value);
        }
        Assert.Equal(0, log.LogEndOffset.Value);
        log.WriteStaged(TestBatch.Time);

        Assert.Equal(10, log.LogEndOffset.Value);
        Assert.Equal(4, log.SegmentCount);
        Assert.Equal(10, log.ReadAll().Count);
    }

    [Fact]
    public void A_new_segment_starts_with_a_record_more_than_segment_ms_after_the_first_one()
    {
        using var log = _disk.Open(new LogConfig { SegmentMs = 1000 });
        log.Append(TestBatch.Of(1, timestampMs: 5000));
        log.Append(TestBatch.Of(1, timestampMs: 6000));
        Assert.Equal(1, log.SegmentCount);
        log.Append(TestBatch.Of(1, timestampMs: 6001));
        Assert.Equal(2, log.SegmentCount);
    }

    /// <summary><c>max.compaction.lag.ms</c> may lower <c>segment.ms</c>, but not the jitter.</summary>
    [Fact]
    public void Records_of_the_same_time_are_in_one_segment_although_the_jitter_is_higher_than_segment_ms()
    {
        using var log = _disk.Open(new LogConfig { SegmentMs = 1000, SegmentJitterMs = 1_000_000 });
        log.AppendMany(10);
        Assert.Equal(1, log.SegmentCount);
    }

    [Fact]
    public void For_records_without_timestamps_segment_ms_uses_the_brokers_clock()
    {
        using var log = _disk.Open(new LogConfig { SegmentMs = 1000 });
        log.Append(TestBatch.Of(1, timestampMs: -1));
        log.Append(TestBatch.Of(1, timestampMs: -1), nowMs: TestBatch.Time + 1000);
        Assert.Equal(1, log.SegmentCount);
        log.Append(TestBatch.Of(1, timestampMs: -1), nowMs: TestBatch.Time + 1001);
        Assert.Equal(2, log.SegmentCount);
    }

    [Fact]
    public void A_new_segment_starts_at_an_offset_that_does_not_fit_into_an_index_entry()
    {
        using var log = _disk.Open();
        log.Append(TestBatch.Of(1));
        var distant = TestBatch.Of(1);
        ActorBroker.Protocol.Records.RecordBatchPatch.AssignOffset(distant, new(3_000_000_000), Epoch.Zero);
        Assert.True(log.TryStageFromLeader(distant, TestBatch.Time));
        log.WriteStaged(TestBatch.Time);

        Assert.Equal(["00000000000000000000.log", "00000000003000000000.log"], _disk.Names());
        Assert.Equal(3_000_000_001, log.LogEndOffset.Value);
    }

    [Fact]
    public void A_batch_larger_than_segment_bytes_gets_a_segment_of_its_own()
    {
        using var log = _disk.Open(new LogConfig { SegmentBytes = 200 });
        log.Append(TestBatch.Of(1, valueBytes: 1000));
        log.Append(TestBatch.Of(1));
        Assert.Equal(2, log.SegmentCount);
        Assert.Equal(2, log.ReadAll().Count);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(8)]
    [InlineData(100)]
    public void All_other_files_take_at_most_two_percent_of_a_log_of_1_KB_records(int recordsInBatch)
    {
        var log = _disk.Open(new LogConfig { FlushMessages = 1 });
        while (log.SizeBytes < 1 << 20)
        {
            log.Append(TestBatch.Of(recordsInBatch, valueBytes: 1000));
            log.Flush();
        }
        log.Close(clean: true);

        Assert.InRange(_disk.Files.List(TestDisk.Folder).Sum(file => file.LengthBytes) - log.SizeBytes, 1, log.SizeBytes / 50);
    }
}
