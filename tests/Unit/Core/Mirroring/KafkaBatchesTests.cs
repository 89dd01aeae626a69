using System.Text;
using ActorBroker.Core.Mirroring;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Core.Mirroring;

/// <summary>Kafka 4.3.1 wrote and compacted the partition in <c>Kafka/compacted.bin</c>. It has all codecs, gaps, holes within batches,
/// empty batches, markers without records, a delete horizon, and an open transaction at the end. <c>compacted.txt</c> lists what a
/// read_committed Java consumer returned from it.</summary>
public class KafkaBatchesTests
{
    private static readonly string Sample = Repository.PathOf("tests", "Unit", "Core", "Mirroring", "Kafka", "compacted");

    [Fact]
    public void A_sealed_copy_survives_recovery_and_has_the_records_that_Kafka_returned()
    {
        var place = new LogPlace(new InMemoryFileSystem(TimeProvider.System), "data/t-0", new("t", 0), new(1));
        place.Files.CreateDirectory("data");
        using (var log = Open(place))
        {
            Append(log, CopiedBatches.After(Offset.Zero, File.ReadAllBytes($"{Sample}.bin"), out var end));
            Assert.Equal((new Offset(72), new Offset(70)), (end, log.FirstOpenTransaction));
            var open = log.Producers.Describe().Where(each => !each.OpenTransaction.IsNone).DistinctBy(each => each.ProducerId);
            Append(log, CopiedBatches.Sealing(end, open.Select(each => (each.ProducerId, each.ProducerEpoch, each.CoordinatorEpoch)), 0));
        }

        using var recovered = Open(place);

        Assert.Empty(recovered.Damage.Ranges);
        Assert.Equal((new Offset(74), 0), (recovered.LogEndOffset, recovered.Producers.Count));
        Assert.Equal(File.ReadAllLines($"{Sample}.txt"), CommittedRecordsOf(recovered));
    }

    private static PartitionLog Open(LogPlace place) =>
        PartitionLog.Open(place, new() { IsMirrored = true, CleanupCompact = true }, default, 0, NullLogger.Instance);

    private static void Append(PartitionLog log, List<Memory<byte>> batches)
    {
        foreach (var batch in batches)
        {
            Assert.True(RecordBatchHeader.TryRead(batch.Span, out var header));
            Assert.Equal(header.BaseOffset, log.Append(batch, header, Epoch.Zero, nowMs: 0).BaseOffset);
        }
    }

    private static List<string> CommittedRecordsOf(PartitionLog log)
    {
        List<string> lines = [];
        Assert.True(log.TryReadCommitted(Offset.Zero, log.LogEndOffset, 1 << 20, minOneBatch: true, out var range, out var aborted));
        using var file = range;
        foreach (var batch in new RecordBatches(range.ToArray()))
        {
            var header = batch.Header;
            var isAborted = aborted.Any(each =>
                each.ProducerId == header.ProducerId && each.FirstOffset <= header.BaseOffset && header.BaseOffset <= each.LastOffset);
            if (header.Attributes.IsControl || isAborted) continue;
            using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: 1 << 20);
            foreach (var record in records)
            {
                var value = record.HasValue ? Encoding.ASCII.GetString(record.Value) : "null";
                lines.Add($"{record.Offset} {Encoding.ASCII.GetString(record.Key)} {value}");
            }
        }
        return lines;
    }
}
