using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Knows which batches a broker has written since its last certain checkpoint. Until a checkpoint, only the partition's own files
/// show that a batch exists. And after a reboot, such a batch looks torn if it is corrupt, and those after it look unflushed.</summary>
internal sealed class RecentWrites(SimulatedWorld world, SimulatedBroker broker)
{
    /// <summary>Two intervals of the broker's checkpoints.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(1);

    /// <summary>When the broker last wrote each batch, by <see cref="_busy"/>.</summary>
    private readonly Dictionary<WrittenBatch, TimeSpan> _writtenAt = [];

    /// <summary>A clock that stands still while the broker writes no batches, as when it is down or its disk hangs.</summary>
    private TimeSpan _busy;
    private TimeSpan _lastWrite;

    /// <summary>True if the machine has lost power since the broker last wrote a batch. A process may end before it opens its
    /// logs.</summary>
    public bool HasRebooted { get; set; }

    public void Writes(WrittenBatch batch)
    {
        if (!broker.HasFullDisk && !broker.HasFailedDisk && !broker.HasSlowDisk)
            _busy += world.Now - _lastWrite < LongestGap ? world.Now - _lastWrite : LongestGap;
        HasRebooted = false;
        _lastWrite = world.Now;
        _writtenAt[batch] = _busy;
    }

    /// <summary>Notes that the partition's files may no longer show the recent batches.</summary>
    public void Forget(PartitionLedger ledger)
    {
        foreach (var batch in ledger.All.Where(IsRecent)) batch.Copies.IsUnrecorded = true;
    }

    /// <summary>Stops counting the broker's copies after its first recent batch that is damaged.</summary>
    public void DiscountTornTail(PartitionLedger ledger)
    {
        var torn = ledger.All.Where(batch => batch.Copies.WasDamaged && batch.Copies.LostBy.Contains(broker.Id) && IsRecent(batch))
            .MinBy(batch => batch.Header.BaseOffset.Value);
        if (torn is null) return;
        Forget(ledger);
        foreach (var batch in ledger.All.Where(batch => batch.Overlaps(torn.Header.NextOffset, new Offset(long.MaxValue))))
            if (batch.Copies.Holders.Contains(broker.Id)) batch.Copies.Accidental.Add(broker.Id);
    }

    /// <summary>Stops counting the broker's last copy if it follows a damaged batch. Until the log is flushed or the batch has a frame,
    /// nothing confirms its offset.</summary>
    public void DiscountUnconfirmedEnd(PartitionLedger ledger)
    {
        var last = ledger.All.Where(batch => batch.Copies.Holders.Contains(broker.Id)).MaxBy(batch => batch.Header.BaseOffset.Value);
        if (last is null || !IsRecent(last)) return;
        if (ledger.All.Any(batch => batch.Header.NextOffset == last.Header.BaseOffset && batch.Copies.LostBy.Contains(broker.Id)))
            last.Copies.Accidental.Add(broker.Id);
    }

    private bool IsRecent(WrittenBatch batch) => _writtenAt.TryGetValue(batch, out var at) && _busy - at < Window;
}
