using ActorBroker.Core.Quotas;

namespace ActorBroker.Amqp.Channels;

/// <summary>Charges the unacknowledged deliveries of a channel to its user. It reserves blocks, so most deliveries don't touch the
/// budget. The first block is free, so that a consumer can always make progress.</summary>
internal sealed class DeliveryMemory(MemoryAccount account)
{
    /// <summary>What the channel, the queue and its position keep about one delivery. The body of a durable message is not kept.</summary>
    private const int DeliveryBytes = 256;

    private const int BlockLength = 32;

    private long _deliveries;

    /// <summary>The deliveries for which there is memory, a multiple of <see cref="BlockLength"/>.</summary>
    private long _capacity = BlockLength;

    /// <returns>False if a further delivery must wait.</returns>
    public bool TryMakeRoom()
    {
        if (_deliveries < _capacity) return true;
        // The headroom lets the user still connect, for example to close the consumers that don't acknowledge.
        if (!account.TryReserve(BlockLength * DeliveryBytes, headroomBytes: account.MaxBytes / 8)) return false;
        _capacity += BlockLength;
        return true;
    }

    public void Add() => _deliveries++;

    public void Remove(int deliveries)
    {
        _deliveries -= deliveries;
        var spareBlocks = ((_capacity - _deliveries) / BlockLength) - 1;
        if (spareBlocks <= 0) return;
        _capacity -= spareBlocks * BlockLength;
        account.Release(spareBlocks * BlockLength * DeliveryBytes);
    }
}
