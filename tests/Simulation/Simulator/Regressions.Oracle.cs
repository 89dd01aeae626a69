using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.Storage;
using Xunit;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The oracle knows which batches are committed.</summary>
internal static partial class Regressions
{
    public static void A_leader_lacks_the_batches_in_whose_place_it_has_a_corrupt_one()
    {
        BrokerId stale = new(1), current = new(2);
        var ledger = new PartitionLedger(First, () => Offset.Zero);
        var shared = ledger.Write(stale, BatchAt(offset: 0, epoch: 0))!;
        ledger.Write(stale, BatchAt(offset: 1, epoch: 0))!.Copies.LostBy.Add(stale);
        ledger.Write(current, BatchAt(offset: 0, epoch: 0));
        ledger.Write(current, BatchAt(offset: 1, epoch: 1));
        ledger.Commit(current, new(1), highWatermark: new(2), () => []);

        Assert.Equal(new(1), ledger.AgreedEnd(stale, logEnd: new(2), () => [shared]));

        ledger.Write(stale, BatchAt(offset: 1, epoch: 1));
        Assert.Equal(new(2), ledger.AgreedEnd(stale, logEnd: new(2), () => [shared]));
    }

    private static RawBatch BatchAt(long offset, int epoch)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = new(offset), LeaderEpoch = new(epoch) });
        builder.Append(timestampMs: 1, default, new byte[1]);
        return RawBatch.At(builder.Build(), 0)!;
    }
}
