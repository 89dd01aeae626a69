using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Inspection;

public sealed class SegmentDumpTests
{
    private readonly TestDisk _disk = new();

    public SegmentDumpTests()
    {
        var log = _disk.Open(LogConfig.Default);
        for (var i = 0; i < 50; i++) log.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
        log.Close(clean: true);
    }

    [Fact]
    public void A_dump_has_all_batches_with_their_positions()
    {
        var batches = SegmentDump.Batches(_disk.Files, _disk.PathOf(0)).ToList();
        Assert.Equal(50, batches.Count);
        Assert.All(batches, batch => Assert.True(batch.IsValid));
        Assert.Equal(batches[0].Bytes.Length, batches[1].Position);
        Assert.Equal(49, batches[^1].Header.BaseOffset.Value);
    }

    [Fact]
    public void Damaged_batches_are_marked()
    {
        var length = TestBatch.Of(1).Length;
        _disk.Files.FlipBit(_disk.PathOf(0), (3 * length + 70) * 8);
        _disk.Files.FlipBit(_disk.PathOf(0), (10 * length + 16) * 8);
        var batches = SegmentDump.Batches(_disk.Files, _disk.PathOf(0)).ToList();
        Assert.Equal(11, batches.Count);
        Assert.Equal([3, 10],
            batches.Select((batch, i) => (batch.IsValid, i)).Where(each => !each.IsValid).Select(each => each.i));
    }

    [Fact]
    public void With_its_frames_a_dump_detects_a_wrong_offset_and_continues_after_a_wrong_length()
    {
        var length = TestBatch.Of(1).Length;
        _disk.Files.FlipBit(_disk.PathOf(0), ((3 * length) + 7) * 8);
        _disk.Files.FlipBit(_disk.PathOf(0), ((10 * length) + 9) * 8);
        _disk.Files.FlipBit(_disk.PathOf(0, SegmentName.Frames), 8 * FrameFile.BytesOf(1)); // Its batches have only their own CRCs.

        var batches = SegmentDump.Batches(_disk.Files, _disk.PathOf(0), SegmentDump.FramesBeside(_disk.Files, _disk.PathOf(0)));

        Assert.Equal(
            Enumerable.Range(0, 50).Select(i => ((long)i * length, i is not (3 or 10))),
            batches.Select(batch => (batch.Position, batch.IsValid)));
    }

    [Fact]
    public void Frames_show_their_own_corruption_and_that_of_their_batches()
    {
        var path = _disk.PathOf(0, SegmentName.Frames);
        _disk.Files.FlipBit(path, 8 * FrameFile.BytesOf(1));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((3 * TestBatch.Of(1).Length) + 7));

        var frames = SegmentDump.Frames(_disk.Files, path).ToList();

        Assert.Equal([16, null, 48, 50], frames.Select(frame => frame?.To.Value));
        using var segment = _disk.Files.Open(_disk.PathOf(0), LogFileMode.ReadExisting);
        Assert.Equal([new(new(3), new(4))], frames.OfType<Frame>().SelectMany(frame => SegmentDump.Mismatches(segment, frame)));
    }
}
