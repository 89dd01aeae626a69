using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Recovery;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>A flipped bit in an offset or leader epoch, next to other damage, so that no neighboring batch can confirm the field.</summary>
public sealed partial class CorruptionTests
{
    /// <summary>Found by simulation seed 354624273: with a corrupt epoch in that batch, the replica seemed to have a committed record that
    /// its leader lacked, and waited for an operator.</summary>
    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 2)]
    public void The_last_batch_before_a_lost_tail_is_kept_unless_its_epoch_is_corrupt(bool isRaised, long end)
    {
        using (var filled = _disk.Open()) filled.AppendMany(5);
        if (isRaised) _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((2 * BatchBytes) + RecordBatchHeader.MagicAt - 1)); // Epoch 0 becomes 1.
        Overwrite(batch: 3, count: 2);

        using var log = _disk.Open(new(), new LogCheckpoint { HighWatermark = new(5) });

        Assert.Equal((end, end), (log.LogEndOffset.Value, log.HighWatermark.Value));
        Assert.Equal(5, log.Damage.LostTail?.Committed.Value);
    }

    /// <summary>Found by simulation seed 354624666: the batch stayed at the wrong offset, and the range before it could not be
    /// repaired.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_batch_with_a_lowered_offset_directly_after_corrupt_bytes_is_corrupt_too(bool isAnotherCorrupt)
    {
        Filled(9).Dispose();
        Overwrite(batch: 0, count: 3);
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * ((3 * BatchBytes) + sizeof(long) - 1)); // Offset 3 becomes 2.
        if (isAnotherCorrupt) Overwrite(batch: 5, count: 1);

        using var log = _disk.Open(Flushed);

        Assert.Equal(isAnotherCorrupt ? [(0, 4), (5, 6)] : [(0, 4)], log.Corrupt());
        Assert.Equal(9, log.LogEndOffset.Value);
    }

    /// <summary>Replaces whole batches of the first segment with bytes that contain no header.</summary>
    private void Overwrite(int batch, int count)
    {
        using var file = _disk.Files.Open(_disk.PathOf(0), LogFileMode.OpenExisting);
        file.Write(Enumerable.Repeat(byte.MaxValue, count * BatchBytes).ToArray(), batch * BatchBytes);
    }
}
