using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Tests.Unit.Protocol.Records;

public sealed class RecordBatchRewriterTests
{
    [Theory]
    [InlineData(CompressionCodec.None, null)]
    [InlineData(CompressionCodec.Gzip, 5_000_000L)]
    [InlineData(CompressionCodec.Snappy, null)]
    [InlineData(CompressionCodec.Lz4, 7L)]
    [InlineData(CompressionCodec.Zstd, null)]
    internal void The_kept_records_and_the_header_do_not_change(CompressionCodec codec, long? deleteHorizonMs)
    {
        using var builder = new RecordBatchBuilder(new()
        {
            Codec = codec,
            BaseOffset = new(100),
            LeaderEpoch = new(3),
            ProducerId = 9,
            ProducerEpoch = 2,
            BaseSequence = 50,
        });
        for (var i = 0; i < 10; i++)
            builder.Append(
                1000 - i, $"key-{i}".Utf8(), i % 4 == 0 ? null : $"{i}".Utf8(), [new RecordHeader("h", [1, 2]), new("none", null)]);
        var original = builder.Build();
        var rewritten = Rewrite(original, deleteHorizonMs, record => record.OffsetDelta % 2 == 0);

        Assert.True(RecordBatchValidator.CheckStored(rewritten, out var header).IsNone);
        var before = Batch.HeaderOf(original);
        Assert.Equal(
            before with
            {
                LengthAfterPrefix = header.LengthAfterPrefix,
                Crc = header.Crc,
                RecordCount = 5,
                Attributes = deleteHorizonMs is null ? before.Attributes : before.Attributes.WithDeleteHorizon(),
                BaseTimestampMs = deleteHorizonMs ?? 1000,
            },
            header);
        Assert.Equivalent(Batch.Read(original).Where(record => record.Offset.Value % 2 == 0), Batch.Read(rewritten), strict: true);
        // The next compaction keeps the horizon.
        Assert.Equal(rewritten, Rewrite(rewritten, null, _ => true));
    }

    [Fact]
    public void A_batch_without_records_keeps_its_offsets_and_sequences()
    {
        var options = new RecordBatchOptions { BaseOffset = new(7), ProducerId = 9, ProducerEpoch = 2, BaseSequence = 5 };
        var original = Batch.Of(options with { Codec = CompressionCodec.Zstd }, "a", "b");
        var empty = Rewrite(original, deleteHorizonMs: 5, _ => false);
        Assert.Equal(RecordBatchHeader.SizeBytes, empty.Length);
        Assert.True(RecordBatchValidator.CheckStored(empty, out var header).IsNone);
        Assert.Equal((new Offset(8), 9L, 6, -1L), (header.LastOffset, header.ProducerId, header.LastSequence, header.MaxTimestampMs));
        Assert.Empty(Batch.Read(empty));
    }

    private delegate bool Choice(RecordView record);

    private static byte[] Rewrite(byte[] batch, long? deleteHorizonMs, Choice keeps)
    {
        using var rewriter = new RecordBatchRewriter();
        rewriter.Begin(Batch.HeaderOf(batch), deleteHorizonMs);
        using var records = RecordBatchReader.Open(batch, Batch.NoLimit);
        foreach (var record in records)
            if (keeps(record)) rewriter.Keep(record);
        using var output = new PooledBuffer();
        rewriter.Build(output);
        return output.WrittenSpan.ToArray();
    }
}
