using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Segments;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>What the scrubber finds in segments, indexes and the epoch file.</summary>
public sealed partial class CorruptionTests
{
    [Fact]
    public void The_scrubber_finds_any_flipped_bit_of_a_segment_and_blames_at_most_its_neighbor_too()
    {
        using var log = Filled(25);
        for (var bit = 0; bit < 8 * 10 * BatchBytes; bit++)
        {
            _disk.Files.FlipBit(_disk.PathOf(10), bit);
            log.Scrub();
            var (from, to) = Assert.Single(log.Corrupt());
            Assert.InRange(10 + (bit / 8 / BatchBytes), from, to - 1);
            Assert.InRange(to - from, 1, 2);
            _disk.Files.FlipBit(_disk.PathOf(10), bit);
            log.Damage.KeepOnly(default);
        }
    }

    [Theory]
    [InlineData(SegmentName.OffsetIndex)]
    [InlineData(SegmentName.TimeIndex)]
    public void The_scrubber_finds_a_wrong_index_and_maintenance_rebuilds_it(string suffix)
    {
        using var log = Filled(25);
        Assert.False(log.Scrub().HasFoundWrongIndex);
        _disk.Files.FlipBit(_disk.PathOf(10, suffix), 8 * 7);
        Assert.True(log.Scrub().HasFoundWrongIndex);
        log.ApplyRetention(TestBatch.Time);
        Assert.False(log.Scrub().HasFoundWrongIndex);
    }

    [Theory]
    [InlineData(SegmentName.OffsetIndex, 2)]
    [InlineData(SegmentName.TimeIndex, 10)]
    public void The_scrubber_finds_an_index_entry_of_the_active_segment_that_is_beyond_the_log_end(string suffix, int position)
    {
        using (var filled = _disk.Open(Flushed))
        {
            for (var i = 0; i < 9; i++) filled.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
            filled.Close(clean: true);
        }
        _disk.Files.FlipBit(_disk.PathOf(0, suffix), 8 * position);
        using var log = _disk.OpenClean(Flushed);
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void The_scrubber_finds_a_time_entry_after_the_last_batch_of_a_closed_segment()
    {
        using (var filled = _disk.Open(Flushed with { IndexIntervalBytes = 1 }))
        {
            for (var i = 0; i < 15; i++) filled.Append(TestBatch.Of(1, timestampMs: TestBatch.Time + i));
            filled.Close(clean: true);
        }
        var path = _disk.PathOf(0, SegmentName.TimeIndex);
        var entries = _disk.Files.ReadAll(path);
        var surplus = entries[^12..];
        surplus[^1]++;
        _disk.Files.WriteAll(path, [.. entries, .. surplus]);
        using var log = _disk.OpenClean(Flushed);
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void The_scrubber_checks_the_index_entries_of_deleted_records_because_searches_still_pass_them()
    {
        using var log = Filled(25);
        log.AdvanceLogStart(new(9), TestBatch.Time);
        Assert.False(log.Scrub().HasFoundWrongIndex);
        _disk.Files.FlipBit(_disk.PathOf(0, SegmentName.OffsetIndex), 8 * 7);
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Fact]
    public void Corruption_in_deleted_records_does_not_end_the_check_of_the_indexes()
    {
        using var log = Filled(25);
        log.AdvanceLogStart(new(3), TestBatch.Time);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (BatchBytes + 70));
        Assert.False(log.Scrub().HasFoundWrongIndex);
        var index = _disk.PathOf(0, SegmentName.OffsetIndex);
        _disk.Files.FlipBit(index, 8 * (_disk.Files.ReadAll(index).Length - 1));
        Assert.True(log.Scrub().HasFoundWrongIndex);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_epoch_file_that_is_damaged_while_the_log_is_open_is_rewritten_after_a_scrub(bool isUnreadable)
    {
        using var log = Filled(25);
        var path = Path.Combine(TestDisk.Folder, LeaderEpochCache.FileName);
        var intact = _disk.Files.ReadAll(path);
        if (isUnreadable) _disk.Files.MakeUnreadable(path, 0..1);
        else _disk.Files.FlipBit(path, 8 * (intact.Length - 2));

        log.Scrub();
        log.ApplyRetention(TestBatch.Time);
        Assert.Null(_disk.Files.UnreadableRangeOf(path));
        Assert.Equal(intact, _disk.Files.ReadAll(path));
    }
}
