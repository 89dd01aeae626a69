using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Inspection;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>What the scrubber finds in segments, frames and the manifest.</summary>
public sealed partial class CorruptionTests
{
    [Fact]
    public void The_scrubber_finds_any_flipped_bit_of_a_segment_and_blames_only_its_batch()
    {
        using var log = Filled(25);
        for (var bit = 0; bit < 8 * 10 * BatchBytes; bit++)
        {
            _disk.Files.FlipBit(_disk.PathOf(10), bit);
            log.Scrub();
            var (from, to) = Assert.Single(log.Corrupt());
            Assert.InRange(10 + (bit / 8 / BatchBytes), from, to - 1);
            Assert.Equal(1, to - from);
            _disk.Files.FlipBit(_disk.PathOf(10), bit);
            log.Damage.KeepOnly(default);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(45)]
    public void The_scrubber_finds_a_corrupt_frame_and_maintenance_rebuilds_it(long logStart)
    {
        var config = Flushed with { SegmentBytes = 100 * BatchBytes };
        using (var filled = _disk.Open(config))
        {
            filled.AppendMany(150);
            filled.AdvanceLogStart(new(logStart), TestBatch.Time);
            filled.Close(clean: true);
        }
        using var log = _disk.Open(config);
        var path = _disk.PathOf(0, SegmentName.Frames);
        var intact = _disk.Files.ReadAll(path)[Frame.EntryBytes..];
        Assert.False(log.Scrub().HasFoundWrongIndex);
        _disk.Files.FlipBit(path, 8 * FrameFile.BytesOf(4));

        Assert.True(log.Scrub().HasFoundWrongIndex);
        log.ApplyRetention(TestBatch.Time);

        Assert.False(log.Scrub().HasFoundWrongIndex);
        Assert.Equal(intact, _disk.Files.ReadAll(path)[Frame.EntryBytes..]);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(1, true)]
    [InlineData(2, true)]
    public void A_manifest_that_is_damaged_while_the_log_is_open_is_rewritten_after_a_scrub(int copy, bool isDeleted)
    {
        using var log = Filled(25);
        if (isDeleted) _disk.Files.DeleteFile(_disk.ManifestPath(copy));
        else _disk.Files.FlipBit(_disk.ManifestPath(copy), 8 * 40);

        log.Scrub();
        log.ApplyRetention(TestBatch.Time);

        Assert.NotNull(SegmentDump.Manifest(_disk.Files, _disk.ManifestPath(copy)));
        Assert.Equal(_disk.Files.ReadAll(_disk.ManifestPath(1)), _disk.Files.ReadAll(_disk.ManifestPath(2)));
    }
}
