using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Tests.Unit.Journal.Support;
using FsCheck;
using FsCheck.Fluent;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Segments;

public sealed class ReadingTests
{
    private readonly TestDisk _disk = new();

    [Fact]
    [Trait("Category", "Property")]
    public void Any_read_finds_the_same_batches_as_a_linear_scan()
    {
        var question =
            from batches in Gen.Choose(1, 6).ListOf(40)
            from segmentBytes in Gen.Elements(600, 5000, 1 << 20)
            from seed in Gen.Choose(0, int.MaxValue)
            select (batches, segmentBytes, seed);
        Prop.ForAll(question.ToArbitrary(), q =>
        {
            using var log = new TestDisk().Open(new LogConfig { SegmentBytes = q.segmentBytes });
            foreach (var records in q.batches) log.Append(TestBatch.Of(records, valueBytes: records * 7));
            var model = log.ReadAll().Select(bytes => (Header: TestBatch.Header(bytes), bytes.Length)).ToList();
            var random = new Random(q.seed);
            for (var i = 0; i < 100; i++)
            {
                var from = random.NextInt64(log.LogEndOffset.Value + 1);
                var upTo = random.NextInt64(log.LogEndOffset.Value + 3);
                var maxBytes = random.Next(1500);
                var minOne = random.Next(2) == 0;
                using var range = log.Read(from, upTo, maxBytes, minOne);

                var expected = new List<long>();
                var bytes = 0;
                var end = range.FirstOffset;
                foreach (var (header, length) in model.Where(batch => batch.Header.LastOffset.Value >= from))
                {
                    if (header.LastOffset.Value >= upTo) break;
                    if (log.Segments.IndexOf(header.BaseOffset) != log.Segments.IndexOf(new(from))) break;
                    if (bytes + length > maxBytes && !(minOne && bytes == 0)) break;
                    expected.Add(header.BaseOffset.Value);
                    bytes = bytes + length;
                    end = header.NextOffset;
                    if (bytes > maxBytes) break;
                }
                Assert.Equal(expected, TestBatch.Split(range.ToArray()).Select(batch => batch.Header.BaseOffset.Value));
                Assert.Equal((bytes, end), (range.LengthBytes, range.EndOffset));
            }
        }).Check(Runs.Of(100));
    }

    [Fact]
    public void Offsets_before_the_start_and_after_the_end_are_out_of_range_and_the_end_is_empty()
    {
        using var log = _disk.Open();
        log.AppendMany(5);
        log.HighWatermark = new(5);
        log.AdvanceLogStart(new(2), TestBatch.Time);

        Assert.False(log.TryRead(new(1), new(5), 1000, true, out _));
        Assert.False(log.TryRead(new(6), new(9), 1000, true, out _));
        Assert.True(log.TryRead(new(5), new(9), 1000, true, out var atEnd));
        Assert.True(atEnd.IsEmpty);
        Assert.Equal(2, log.Read(2).FirstOffset.Value);
    }

    [Fact]
    public void With_the_index_a_read_scans_only_a_few_batches()
    {
        using var log = _disk.Open();
        log.AppendMany(1000, valueBytes: 1000);
        var reads = 0;
        _disk.Files.WatchReads(path => reads += path.EndsWith(".log", StringComparison.Ordinal) ? 1 : 0);
        log.Read(777, maxBytes: 5000).Dispose();
        Assert.InRange(reads, 1, 12);
    }

    [Fact]
    public void With_a_damaged_index_entry_reads_still_find_all_records()
    {
        var config = LogConfig.Default;
        var log = _disk.Open(config);
        log.AppendMany(200);
        log.Close(clean: true);
        var index = _disk.PathOf(0, ".frames");
        var bits = _disk.Files.ReadAll(index).Length * 8;
        var random = new Random(1);
        for (var i = 0; i < 60; i++)
        {
            var bit = random.Next(bits);
            _disk.Files.FlipBit(index, bit);
            var reopened = _disk.Open(config);
            Assert.Equal(200, reopened.LogEndOffset.Value);
            for (var offset = 0; offset < 200; offset += 3)
            {
                using var range = reopened.Read(offset, maxBytes: 300);
                Assert.Equal(offset, range.FirstOffset.Value);
            }
            reopened.Dispose();
            _disk.Files.FlipBit(index, bit);
        }
    }

    [Fact]
    public void Frames_that_a_reader_found_damaged_are_rebuilt_at_the_next_maintenance()
    {
        var config = new LogConfig { SegmentBytes = 2000 };
        var log = _disk.Open(config);
        log.AppendMany(100);
        log.Close(clean: true);
        var index = _disk.PathOf(0, ".frames");
        var before = _disk.Files.ReadAll(index)[Frame.EntryBytes..];
        _disk.Files.FlipBit(index, 8 * 150); // The first frame.

        using var reopened = _disk.Open(config);
        reopened.Read(0).Dispose();
        Assert.True(reopened.Segments.All[0].Frames.IsDamaged);
        reopened.ApplyRetention(TestBatch.Time);
        Assert.Equal(before, _disk.Files.ReadAll(index)[Frame.EntryBytes..]);
        Assert.False(reopened.Segments.All[0].Frames.IsDamaged);
    }

    [Fact]
    public void A_read_after_damaged_bytes_fails_and_does_not_skip_batches()
    {
        var config = new LogConfig { SegmentBytes = 2000, AgesByTimestampOnly = true };
        var log = _disk.Open(config);
        log.AppendMany(100);
        log.Close(clean: true);
        _disk.Files.FlipBit(_disk.PathOf(0), (3 * TestBatch.Of(1).Length + 16) * 8);

        using var reopened = _disk.Open(config);
        Assert.Equal(0, reopened.Read(0).FirstOffset.Value);
        Assert.Contains("corrupt", Assert.Throws<LogStorageException>(() => reopened.Read(3)).Message, StringComparison.Ordinal);
        Assert.Equal(50, reopened.Read(50).FirstOffset.Value);
        // Retention still deletes the segment.
        reopened.HighWatermark = reopened.LogEndOffset;
        reopened.ApplyRetention(TestBatch.Time + config.RetentionMs + 1);
        Assert.Equal(reopened.LogEndOffset, reopened.LogStartOffset);
    }

    [Fact]
    public void A_reader_can_skip_a_damaged_batch_before_and_after_the_next_maintenance()
    {
        var config = LogConfig.Default; // Each batch but the first one has an entry.
        var log = _disk.Open(config);
        log.AppendMany(10);
        log.Close(clean: true);
        _disk.Files.FlipBit(_disk.PathOf(0), (3 * TestBatch.Of(1).Length + 16) * 8);

        using var reopened = _disk.Open(config);
        for (var i = 0; i < 2; i++)
        {
            Assert.Throws<LogStorageException>(() => reopened.Read(3));
            Assert.Equal(4, reopened.Read(4).FirstOffset.Value);
            reopened.ApplyRetention(TestBatch.Time);
        }
    }

    [Fact]
    public async Task Readers_on_other_threads_find_only_whole_batches_below_the_end()
    {
        var files = new InMemoryFileSystem(TimeProvider.System);
        files.CreateDirectory(TestDisk.Folder);
        using var log = PartitionLog.Open(
            new LogPlace(files, TestDisk.Folder, TestDisk.Orders, TestDisk.Id),
            new LogConfig { SegmentBytes = 20_000 }, default, TestBatch.Time,
            NullLogger.Instance);
        using var stop = new CancellationTokenSource();
        var readers = Enumerable.Range(0, 2).Select(seed => Task.Run(() =>
        {
            var random = new Random(seed);
            while (!stop.IsCancellationRequested)
            {
                var end = log.LogEndOffset.Value;
                if (end == 0) continue;
                var from = random.NextInt64(end);
                var upTo = random.NextInt64(from, end + 1);
                var time = TestBatch.Time + from;
                if (log.OffsetForTimestamp(time) is { } found) Assert.Equal(log.OffsetForTimestamp(found.TimestampMs), found);
                Assert.True(log.TryRead(new(from), new(upTo), 4000, true, out var range));
                using (range)
                {
                    var batches = TestBatch.Split(range.ToArray());
                    if (batches.Count == 0) continue;
                    Assert.True(batches[0].Header.BaseOffset.Value <= from && from <= batches[0].Header.LastOffset.Value);
                    Assert.True(batches[^1].Header.LastOffset.Value < upTo);
                }
            }
        })).ToArray();
        for (var i = 0; i < 2000; i++) log.Append(TestBatch.Of(1 + i % 3, timestampMs: TestBatch.Time + log.LogEndOffset.Value));
        await stop.CancelAsync();
        await Task.WhenAll(readers);
        Assert.DoesNotContain(log.Segments.All, segment => segment.Frames.IsDamaged);
    }
}
