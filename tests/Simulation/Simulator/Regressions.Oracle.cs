using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Integrity;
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

        Assert.Equal(new(1), ledger.AgreedEnd(stale, logStart: Offset.Zero, logEnd: new(2), () => [shared]));
        Assert.Equal(new(2), ledger.AgreedEnd(stale, logStart: new(2), logEnd: new(2), () => []));

        ledger.Write(stale, BatchAt(offset: 1, epoch: 1));
        Assert.Equal(new(2), ledger.AgreedEnd(stale, logStart: Offset.Zero, logEnd: new(2), () => [shared]));
    }

    public static void Only_a_compacted_log_may_have_an_abort_marker_that_a_repair_has_written_again()
    {
        BrokerId leader = new(1);
        var epochs = LeaderEpochs.Empty.Assign(new(0), Offset.Zero);
        var ledger = new PartitionLedger(First, () => Offset.Zero);
        var bytes = new ControlRecord(ControlRecordType.Abort, 5).ToBatch(timestampMs: 1, producerId: 7, producerEpoch: 0);
        RecordBatchPatch.AssignOffset(bytes, Offset.Zero, new(0));
        var original = ledger.Write(leader, RawBatch.At(bytes, 0)!);
        ledger.Commit(leader, new(0), highWatermark: new(1), () => []);

        Assert.Null(ledger.Find(Rewritten(ControlRecordType.Abort, producerId: 7)));

        ledger.Cleanup = Cleanup.Compaction;
        Assert.Same(original, ledger.Find(Rewritten(ControlRecordType.Abort, producerId: 7)));
        Assert.Null(ledger.Find(Rewritten(ControlRecordType.Commit, producerId: 7)));
        Assert.Null(ledger.Find(Rewritten(ControlRecordType.Abort, producerId: 8)));

        RawBatch Rewritten(ControlRecordType type, long producerId) =>
            RawBatch.At(EmptyBatches.Marker(type, producerId, 0, Offset.Zero, epochs), 0)!;
    }

    public static void A_report_may_begin_late_only_behind_records_that_a_rollback_has_brought_back()
    {
        Assert.Null(Unreported(isRolledBack: true));
        Assert.NotNull(Unreported(isRolledBack: false));

        static string? Unreported(bool isRolledBack)
        {
            BrokerId leader = new(1);
            var ledger = new PartitionLedger(First, () => Offset.Zero);
            var judge = new LossJudge(ledger);
            var truncated = ledger.Write(leader, BatchAt(offset: 0, epoch: 0))!;
            for (var offset = 0; offset < 2; offset++) ledger.Write(leader, BatchAt(offset, epoch: 1))!.Copies.IsDestroyed = true;
            ledger.Commit(leader, new(1), highWatermark: new(2), () => []);
            if (isRolledBack) truncated.Copies.Accidental.Add(leader);
            var image = new PartitionImage(0, [leader], Isr: [leader], leader, LeaderEpoch: new(2), PartitionEpoch: 0);
            DataLoss late = new(DataLossCause.AllReplicasIncomplete, From: new(1), To: new(2));
            Assert.Null(judge.Changes(image with { Health = image.Health with { Losses = [late] } }));
            Assert.Null(judge.Rewinds(leader, new(2), end: Offset.Zero));
            return judge.Unreported();
        }
    }

    private static RawBatch BatchAt(long offset, int epoch)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = new(offset), LeaderEpoch = new(epoch) });
        builder.Append(timestampMs: 1, default, new byte[1]);
        return RawBatch.At(builder.Build(), 0)!;
    }
}
