using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Corruption neither raises the log start nor exposes the deleted records before it.</summary>
public sealed partial class CorruptionTests
{
    [Fact]
    public void Corruption_in_deleted_records_does_not_fail_a_search_by_timestamp()
    {
        using var log = Filled(8);
        log.HighWatermark = new(8);
        log.AdvanceLogStart(new(5), TestBatch.Time);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * RecordBatchHeader.MagicAt);
        Assert.Equal(5, log.OffsetForTimestamp(0)?.Offset.Value);
    }

    /// <summary>Seed 645894570 made this change, which no CRC detects and nothing repairs.</summary>
    [Fact]
    public void A_deleted_batch_whose_offset_has_changed_to_the_log_start_is_skipped()
    {
        using var log = _disk.Open();
        for (var i = 0; i < 8; i++) log.Append(TestBatch.Of(1), epoch: i / 4);
        log.HighWatermark = new(8);
        log.AdvanceLogStart(new(5), TestBatch.Time);
        var live = log.ReadAll().ToList();

        _disk.Files.FlipBit(_disk.PathOf(0), (8 * (BatchBytes + RecordBatchHeader.LengthAt - 1)) + 2);

        Assert.Equal(live, log.ReadAll());
    }

    [Fact]
    public void Corruption_in_deleted_records_needs_no_repair_after_a_crash()
    {
        using (var filled = Filled(8))
        {
            filled.HighWatermark = new(8);
            filled.AdvanceLogStart(new(5), TestBatch.Time);
        }
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (BatchBytes + RecordBatchHeader.MagicAt));
        using var log = _disk.Open(Flushed, new LogCheckpoint { LogStart = new(5) });
        log.ApplyRetention(TestBatch.Time);
        Assert.Empty(log.Corrupt());
        Assert.False(log.Damage.IsStale);
    }

    [Fact]
    public void A_missing_first_segment_is_damage_and_one_that_retention_deleted_is_not()
    {
        using (var filled = Filled(35))
        {
            filled.HighWatermark = new(35);
            filled.AdvanceLogStart(new(10), TestBatch.Time);
        }
        using (var intact = _disk.Open(Flushed)) Assert.Empty(intact.Corrupt());
        _disk.Files.DeleteFile(_disk.PathOf(10));
        using var log = _disk.Open(Flushed);
        Assert.Equal(10, log.LogStartOffset.Value);
        Assert.Equal([(10, 20)], log.Corrupt());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public void A_missing_first_segment_is_damage_although_the_manifest_is_lost_too(long start)
    {
        using (var filled = Filled(35))
        {
            filled.HighWatermark = new(35);
            filled.AdvanceLogStart(new(start), TestBatch.Time);
        }
        _disk.Files.DeleteFile(_disk.PathOf(start));
        _disk.DeleteManifest();
        using var log = _disk.Open(Flushed);
        Assert.Equal([(start, start + 10)], log.Corrupt());
    }

    /// <summary>The rebuilt epochs begin after the log start, and must not be mistaken for it.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_missing_first_segment_is_still_damage_after_the_rebuilt_epochs_have_been_saved(long laterStart)
    {
        Filled(35).Dispose();
        _disk.Files.DeleteFile(_disk.PathOf(0));
        _disk.DeleteManifest();
        using (var rebuilt = _disk.Open(Flushed))
        {
            Append(rebuilt, 1);
            rebuilt.HighWatermark = new(36);
            rebuilt.AdvanceLogStart(new(laterStart), TestBatch.Time);
        }

        using var log = _disk.Open(Flushed);

        Assert.Equal(laterStart, log.LogStartOffset.Value);
        Assert.Equal([(laterStart, 10)], log.Corrupt());
    }

    [Fact]
    public void A_missing_first_segment_is_still_damage_after_a_truncation_has_removed_all_rebuilt_epochs()
    {
        Filled(35).Dispose();
        _disk.Files.DeleteFile(_disk.PathOf(0));
        _disk.DeleteManifest();
        using (var rebuilt = _disk.Open(Flushed))
        {
            Append(rebuilt, 1);
            rebuilt.TruncateTo(new(10), TestBatch.Time);
        }

        using var log = _disk.Open(Flushed);

        Assert.Equal(0, log.LogStartOffset.Value);
    }

    /// <summary>In seed 645895043, such a replica started at its first known epoch, and never copied the records before it.</summary>
    [Fact]
    public void A_log_that_loses_its_only_segment_keeps_its_start_although_its_first_epoch_is_unknown()
    {
        Filled(8).Dispose();
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * 70);
        _disk.DeleteManifest();
        using (var rebuilt = _disk.Open(Flushed)) Append(rebuilt, 1);
        _disk.Files.DeleteFile(_disk.PathOf(0));

        using var log = _disk.Open(Flushed);

        Assert.Equal(0, log.LogStartOffset.Value);
    }

    [Fact]
    public void Records_that_return_because_all_records_of_the_log_start_are_lost_get_their_epochs_again()
    {
        using (var filled = Filled(25))
        {
            filled.HighWatermark = new(25);
            filled.AdvanceLogStart(new(9), TestBatch.Time);
            filled.Close(clean: true);
        }
        _disk.DeleteManifest();
        using var log = _disk.Open(Flushed);
        Assert.Equal(0, log.LogStartOffset.Value);
        for (var offset = 0; offset < 25; offset++) Assert.Equal(offset / 4, log.Epochs.At(new(offset)).Value);
    }

    [Fact]
    public void The_checkpoint_keeps_the_log_start_if_the_manifest_is_lost()
    {
        var filled = Filled(25);
        filled.AdvanceLogStart(new(17), TestBatch.Time);
        filled.Close(clean: true);
        _disk.DeleteManifest();

        using var log = _disk.Open(Flushed, filled.Checkpoint);

        Assert.Equal(17, log.LogStartOffset.Value);
    }
}
