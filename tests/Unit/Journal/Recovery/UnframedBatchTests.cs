using ActorBroker.Journal;
using ActorBroker.Journal.Segments;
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
