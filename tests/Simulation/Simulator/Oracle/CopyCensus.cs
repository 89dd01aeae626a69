using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Why copies may have disappeared since the last census.</summary>
internal enum CensusCause
{
    /// <summary>The brokers have deleted or truncated them.</summary>
    Brokers,
    Damage,

    /// <summary>A power cut has taken records that may be unflushed, or that a broker must take for unflushed.</summary>
    LostCache,

    /// <summary>A power cut or a reassignment, which must not take the last copy of a committed batch unless damage took others.</summary>
    Routine,
}

/// <summary>Finds the intact copies of a partition's batches, by comparing the bytes of the replicas' segments with the ledger.</summary>
/// <remarks>A census just before a fault and one just after it separate what the fault has destroyed from what the brokers have.</remarks>
internal static class CopyCensus
{
    /// <summary>Returns the batches of which some segments hold a copy.</summary>
    public static HashSet<WrittenBatch> Stored(PartitionLedger ledger, IEnumerable<byte[]> segments) =>
        [.. segments.SelectMany(bytes => RawBatch.AllIn(bytes)).Select(ledger.Find).OfType<WrittenBatch>()];

    public static HashSet<WrittenBatch> Stored(PartitionLedger ledger, SimulatedBroker broker) =>
        Stored(ledger, broker.SegmentsOf(ledger.Partition).Select(broker.Disk.ReadableBytes));

    public static void Take(PartitionLedger ledger, IEnumerable<SimulatedBroker> replicas, CensusCause cause)
    {
        var disks = replicas.Select(broker => (broker.Id, Held: Held(ledger, broker), Unreadable: Unreadable(ledger, broker))).ToList();
        foreach (var batch in ledger.All)
        {
            var copies = batch.Copies;
            var found = disks.Where(disk => disk.Held.Contains(batch)).Select(disk => disk.Id).ToHashSet();
            // A fault creates no copy. No broker must notice that an old disk has brought back a record.
            if (cause is not CensusCause.Brokers && copies.Holders.Count == 0) copies.Accidental.UnionWith(found);
            found.ExceptWith(copies.Accidental);

            // A batch that is appended to a bad page is damaged from the start.
            var unreadable = disks.Where(disk => disk.Unreadable.Contains(batch)).Select(disk => disk.Id).Except(copies.LostBy).ToList();
            var taken = cause is CensusCause.Brokers ? [] : copies.Holders.Except(found).ToList();
            copies.WasDamaged |= unreadable.Count > 0 || (cause is CensusCause.Damage && taken.Count > 0);
            copies.LostBy.UnionWith(taken.Concat(unreadable));
            copies.LostBy.ExceptWith(found);
            copies.Holders = found;

            var isExcused = copies.WasDamaged || cause is CensusCause.LostCache || batch.State is BatchState.Uncommitted;
            if (found.Count > 0) copies.IsDestroyed = false;
            else if (taken.Count + unreadable.Count > 0 && isExcused) copies.IsDestroyed = true;
        }
    }

    /// <summary>Returns the batches of which one segment has a copy. Two adjacent batches also show that the broker has removed those
    /// between them, and other replicas can copy that gap.</summary>
    public static HashSet<WrittenBatch> HeldIn(PartitionLedger ledger, SimulatedBroker broker, string path)
    {
        HashSet<WrittenBatch> held = [];
        RawBatch? previous = null;
        foreach (var stored in RawBatch.AllIn(broker.Disk.FileExists(path) ? broker.Disk.ReadableBytes(path) : []))
        {
            if (ledger.Find(stored) is not { } batch || batch.Copies.Accidental.Contains(broker.Id)) continue;
            held.Add(batch);
            if (ledger.Cleanup != Cleanup.Nothing && previous?.End == stored.Position)
                held.UnionWith(Between(ledger, previous.Header.NextOffset, stored.Header.BaseOffset));
            // A batch that a misdirected write has put out of order shows no gap.
            previous = stored.Header.BaseOffset < previous?.Header.NextOffset ? null : stored;
        }
        return held;
    }

    private static HashSet<WrittenBatch> Held(PartitionLedger ledger, SimulatedBroker broker) =>
        [.. broker.SegmentsOf(ledger.Partition).SelectMany(path => HeldIn(ledger, broker, path))];

    private static IEnumerable<WrittenBatch> Between(PartitionLedger ledger, Offset from, Offset to) =>
        from < to ? ledger.Committed.Where(batch => batch.Overlaps(from, to)) : [];

    private static HashSet<WrittenBatch> Unreadable(PartitionLedger ledger, SimulatedBroker broker)
    {
        var bad = broker.SegmentsOf(ledger.Partition).FindAll(path => broker.Disk.UnreadableRangeOf(path) is not null);
        return [.. Stored(ledger, bad.Select(broker.Disk.ReadAll)).Except(Stored(ledger, bad.Select(broker.Disk.ReadableBytes)))];
    }
}
