using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Finds the damage that one broker can't tell from a torn write. A broker records durably how far its logs are flushed only every
/// few seconds. After a reboot, a corrupt batch of those seconds looks torn, and the batches after it look unflushed.</summary>
internal sealed class TornTails(SimulatedWorld world, SimulatedBroker broker)
{
    /// <summary>Two intervals of the broker's checkpoints.</summary>
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan LongestGap = TimeSpan.FromSeconds(1);

    /// <summary>When the broker last wrote each batch, by <see cref="_busy"/>.</summary>
    private readonly Dictionary<WrittenBatch, TimeSpan> _writtenAt = [];

    /// <summary>A clock that stands still while the broker writes no batches, as when it is down or its disk hangs.</summary>
    private TimeSpan _busy;
    private TimeSpan _lastWrite;

    /// <summary>True if the machine has lost power since the broker last started.</summary>
    public bool HasRebooted { get; set; }

    public void Writes(WrittenBatch batch)
    {
        if (!broker.HasFullDisk && !broker.HasFailedDisk && !broker.HasSlowDisk)
            _busy += world.Now - _lastWrite < LongestGap ? world.Now - _lastWrite : LongestGap;
        _lastWrite = world.Now;
        _writtenAt[batch] = _busy;
    }

    /// <summary>Stops counting the broker's copies after its first recent batch that is damaged.</summary>
    public void Discount(PartitionLedger ledger)
    {
        var torn = ledger.All.Where(batch => batch.Copies.WasDamaged && batch.Copies.LostBy.Contains(broker.Id) && IsRecent(batch))
            .MinBy(batch => batch.Header.BaseOffset.Value);
        if (torn is null) return;
        ledger.Forgetful.Add(broker.Id);
        foreach (var batch in ledger.All.Where(batch => batch.Overlaps(torn.Header.NextOffset, new Offset(long.MaxValue))))
            if (batch.Copies.Holders.Contains(broker.Id)) batch.Copies.Accidental.Add(broker.Id);
    }

    private bool IsRecent(WrittenBatch batch) => _writtenAt.TryGetValue(batch, out var at) && _busy - at < Window;
}
