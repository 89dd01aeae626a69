using ActorBroker.Core.Mirroring;
using ActorBroker.Journal;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using FsCheck;
using FsCheck.Fluent;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Core.Mirroring;

public class CopiedBatchesTests
{
    [Fact]
    [Trait("Category", "Property")]
    public void A_copy_has_each_batch_of_its_source_and_no_holes() =>
        Prop.ForAll<byte, (byte Gap, byte Count)[]>(CheckCopy).Check(Runs.Of(200));

    private static void CheckCopy(byte start, (byte Gap, byte Count)[] shapes)
    {
        List<byte[]> source = [];
        long end = start;
        foreach (var (gap, count) in shapes)
        {
            source.Add(BatchAt(end + (gap % 3), 1 + (count % 4)));
            end += (gap % 3) + 1 + (count % 4);
        }

        var copied = CopiedBatches.After(new(start), source.SelectMany(batch => batch).ToArray(), out var next);

        var headers = copied.ConvertAll(HeaderOf);
        Assert.Equal(end, next.Value);
        Assert.Equal([new(start), .. headers.Select(header => header.NextOffset)], [.. headers.Select(header => header.BaseOffset), next]);
        Assert.Equal(source, copied.Where(batch => HeaderOf(batch).RecordCount > 0).Select(batch => batch.ToArray()));
    }

    [Fact]
    public void An_empty_copy_that_ends_within_a_batch_gets_the_rest_of_its_records()
    {
        using var compacted = new RecordBatchBuilder(new()
        {
            BaseOffset = new(3),
            Codec = CompressionCodec.Gzip,
            ProducerId = 7,
            ProducerEpoch = 1,
            BaseSequence = 20,
            IsTransactional = true,
        });
        foreach (var delta in (byte[])[0, 3, 4, 6]) compacted.AppendAt(delta, 1000 + delta, default, new[] { delta });

        var copied = CopiedBatches.After(new(5), (byte[])[.. compacted.Build(), .. BatchAt(10, 1)], out var next, isEmpty: true);

        Assert.Equal(
            [(5, 0, -1, -1), (6, 2, 23, 1004), (8, 0, -1, -1), (9, 1, 26, 1006), (10, 1, -1, 1000)],
            copied.Select(HeaderOf).Select(each => (each.BaseOffset.Value, each.RecordCount, each.BaseSequence, each.MaxTimestampMs)));
        Assert.Equal((11, true, 7), (next.Value, HeaderOf(copied[1]).Attributes.IsTransactional, HeaderOf(copied[1]).ProducerId));
    }

    [Fact]
    public void A_corrupt_or_overlapping_batch_is_rejected()
    {
        var corrupt = BatchAt(5, 2);
        corrupt[^1] ^= 1;
        Assert.Throws<InvalidDataException>(() => CopiedBatches.After(new(5), corrupt, out _));
        Assert.Throws<InvalidDataException>(() => CopiedBatches.After(new(6), BatchAt(5, 2), out _));
        Assert.Throws<InvalidDataException>(() => CopiedBatches.After(new(5), BatchAt(long.MaxValue / 2, 1), out _));
    }

    [Fact]
    public void A_log_can_start_far_beyond_the_offsets_of_one_segment_and_forgets_its_producers_there()
    {
        var start = new Offset(100_000_000_000);
        var place = new LogPlace(new InMemoryFileSystem(TimeProvider.System), "data/t-0", new("t", 0), new(1));
        place.Files.CreateDirectory("data");
        using (var log = Open())
        {
            Append(log, [BatchAt(0, 1, producer: 5)]);
            Assert.False(log.FirstOpenTransaction.IsNone);
            for (var end = log.LogEndOffset; end < start;) Append(log, CopiedBatches.Skipping(end, start, out end));
            Append(log, CopiedBatches.After(start, BatchAt(start.Value, 2), out _));
        }

        using var recovered = Open();
        Assert.Equal(start + 2, recovered.LogEndOffset);
        Assert.Empty(recovered.Damage.Ranges);
        Assert.Equal((0, Offset.None), (recovered.Producers.Count, recovered.FirstOpenTransaction));
        Assert.True(recovered.AdvanceLogStart(start, nowMs: 0));

        PartitionLog Open() => PartitionLog.Open(place, new() { IsMirrored = true }, default, 0, NullLogger.Instance);

        static void Append(PartitionLog log, List<Memory<byte>> batches)
        {
            foreach (var batch in batches)
                Assert.Equal(HeaderOf(batch).BaseOffset, log.Append(batch, HeaderOf(batch), Epoch.Zero, 0).BaseOffset);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_comparison_excuses_missing_records_only_if_the_topic_is_compacted_and_changed_records_never(bool isCompacted)
    {
        byte[] copy = [.. BatchAt(0, 2), .. BatchAt(2, 2), .. BatchAt(4, 2)];

        Assert.Null(Compare(copy));
        Assert.Equal(isCompacted ? null : "The source has no batch at offset 2.", Compare([.. BatchAt(0, 2), .. BatchAt(4, 2)]));
        Assert.Equal("The batches at offset 2 differ.", Compare([.. BatchAt(0, 2), .. BatchAt(2, 2, value: 9), .. BatchAt(4, 2)]));

        string? Compare(byte[] source)
        {
            var comparison = new CopyComparison(Offset.Zero, new(6), isCompacted);
            comparison.Add(copy, source);
            Assert.True(comparison.IsDone);
            return comparison.Difference;
        }
    }

    [Fact]
    public void A_marker_that_replaces_an_accepted_loss_says_nothing_about_the_other_cluster()
    {
        var original = HeaderOf(BatchAt(5, 1));
        var marker = HeaderOf(EmptyBatches.Marker(ControlRecordType.Abort, producerId: 7, producerEpoch: 0, new(5), LeaderEpochs.Empty));

        Assert.Equal(TailMatch.Unknown, LogTails.Compare(marker, original, isCompacted: false));
        Assert.Equal(TailMatch.Unknown, LogTails.Compare(original, marker, isCompacted: false));
    }

    [Fact]
    public void Missing_records_are_a_risk_only_after_the_source_may_have_removed_tombstones()
    {
        var watch = new TombstoneWatch(currentAtMs: 1000);

        Assert.False(watch.MayHaveMissed(new(3), BatchAt(5, 1), nowMs: 1100, deleteRetentionMs: 100));
        Assert.False(watch.MayHaveMissed(new(5), BatchAt(5, 1), nowMs: 1101, deleteRetentionMs: 100));
        Assert.True(watch.MayHaveMissed(new(3), BatchAt(5, 1), nowMs: 1101, deleteRetentionMs: 100));
    }

    private static RecordBatchHeader HeaderOf(Memory<byte> batch)
    {
        Assert.True(RecordBatchValidator.CheckStored(batch.Span, out var header).IsNone);
        return header;
    }

    /// <param name="producer">The producer of an open transaction, or -1 for none.</param>
    private static byte[] BatchAt(long offset, int count, byte value = 1, long producer = -1)
    {
        var options = new RecordBatchOptions { BaseOffset = new(offset) };
        if (producer >= 0) options = options with { ProducerId = producer, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        using var builder = new RecordBatchBuilder(options);
        for (var i = 0; i < count; i++) builder.Append(1000, new[] { (byte)i }, new[] { value });
        return builder.Build();
    }
}
