using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Oracle;

/// <summary>Compares the segments of a replica that is in sync with the ledger.</summary>
internal static class ReplicaJudge
{
    /// <summary>Describes bytes that don't belong in the segments, or a record that is missing. Returns null if there is none.</summary>
    public static string? Defect(PartitionLedger ledger, SimulatedBroker broker)
    {
        var start = broker.Replica(ledger.Partition)?.LogStart ?? Offset.Zero;
        List<RawBatch> log = [];
        foreach (var (path, batches, defect) in LiveSegment.AllOf(broker, ledger.Partition))
        {
            if (defect is not null) return defect;
            foreach (var batch in batches)
            {
                if (Objection(ledger, batch, log.LastOrDefault()) is { } objection) return $"{path} has {batch}, {objection}";
                log.Add(batch);
            }
        }
        var stored = log.SelectMany(WrittenBatch.RecordsOf).Select(record => record.Offset).Where(offset => offset >= start);
        return ledger.NeededIn(Offset.Zero, ledger.End).Except(stored)
            .Select(offset => $"{ledger.Partition}, which starts at offset {start}, lacks offset {offset}").FirstOrDefault();
    }

    private static string? Objection(PartitionLedger ledger, RawBatch batch, RawBatch? previous)
    {
        if (batch.Header.BaseOffset < previous?.Header.NextOffset) return $"after {previous}";
        if (batch.Header.RecordCount == 0) return null;
        return ledger.Find(batch) switch
        {
            null => "which no broker has written",
            { State: not BatchState.Committed } when batch.Header.BaseOffset < ledger.End => "which is not the committed one",
            _ => null,
        };
    }
}
