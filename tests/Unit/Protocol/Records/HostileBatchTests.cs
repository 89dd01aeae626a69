using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Tests.Unit.Protocol.Records;

/// <summary>
/// Bytes of a faulty or malicious client cause only a <see cref="RecordFormatException"/>, and no large allocation.
/// </summary>
public sealed class HostileBatchTests
{
    private const int Limit = 1 << 20;

    public static IEnumerable<object[]> Codecs() =>
        (TheoryData<CompressionCodec>)[.. Enum.GetValues<CompressionCodec>().Where(c => c != CompressionCodec.None)];

    [Theory]
    [MemberData(nameof(Codecs))]
    internal void Decompression_stops_at_the_maximum_size(CompressionCodec codec)
    {
        var batch = Compressed(codec, new byte[32 << 20]);
        Batch.Read(batch, 33 << 20);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var error = Assert.Throws<RecordFormatException>(() => Batch.Read(batch, Limit));

        Assert.Equal(ErrorCode.MessageTooLarge, error.Code);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 * Limit);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    internal void Records_of_exactly_the_maximum_size_are_allowed(CompressionCodec codec)
    {
        var plain = new byte[100_000];
        using var packed = new PooledBuffer();
        Compressors.For(codec).Compress(plain, packed);

        using var exact = new PooledBuffer(plain.Length);
        Compressors.For(codec).Decompress(packed.WrittenSpan, exact);
        Assert.Equal(plain.Length, exact.Length);

        using var less = new PooledBuffer(plain.Length - 1);
        var error = Assert.Throws<RecordFormatException>(() => Compressors.For(codec).Decompress(packed.WrittenSpan, less));
        Assert.Equal(ErrorCode.MessageTooLarge, error.Code);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    internal void Empty_compressed_records_are_corrupt(CompressionCodec codec)
    {
        using var output = new PooledBuffer();
        var error = Assert.Throws<RecordFormatException>(() => Compressors.For(codec).Decompress([], output));
        Assert.Equal(ErrorCode.CorruptMessage, error.Code);
    }

    [Fact]
    public void A_snappy_block_with_a_wrong_size_of_a_gigabyte_allocates_nothing()
    {
        using var output = new PooledBuffer(int.MaxValue);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Throws<RecordFormatException>(() =>
            Compressors.For(CompressionCodec.Snappy).Decompress([0x80, 0x80, 0x80, 0x80, 0x04, 0, 0], output));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }

    /// <summary>Such a match does not write its bytes, so the former content of the buffer would become part of the
    /// records.</summary>
    [Fact]
    public void An_lz4_match_at_distance_0_is_refused()
    {
        using var secret = new PooledBuffer();
        Compressors.For(CompressionCodec.Lz4).Compress(Enumerable.Repeat((byte)'s', 60_000).ToArray(), secret);
        using var output = new PooledBuffer();
        Compressors.For(CompressionCodec.Lz4).Decompress(secret.WrittenSpan, output);
        output.Clear();

        // 16 literals, a match of 4 bytes at distance 0, 5 literals.
        byte[] block = [0xF0, 1, .. "sixteen literals"u8, 0, 0, 0x50, .. "after"u8];
        byte[] frame = [0x04, 0x22, 0x4D, 0x18, 0x60, 0x40, 0x82, (byte)block.Length, 0, 0, 0, .. block, 0, 0, 0, 0];

        var refused = Assert.Throws<RecordFormatException>(() => Compressors.For(CompressionCodec.Lz4).Decompress(frame, output));
        Assert.Equal(ErrorCode.CorruptMessage, refused.Code);
        Assert.Empty(output.WrittenSpan.ToArray());
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    internal void Damaged_batches_are_read_or_refused(CompressionCodec codec)
    {
        var random = new Random((int)codec);
        var original = Compressed(codec, string.Concat(Enumerable.Repeat("some words and more words; ", 200)).Utf8());
        for (var i = 0; i < 3_000; i++)
        {
            var batch = (byte[])original.Clone();
            for (var flips = random.Next(1, 4); flips > 0; flips--)
                batch[random.Next(RecordBatchHeader.SizeBytes, batch.Length)] = (byte)random.Next(256);
            ReadOrFail(batch);
            ReadOrFail(original.AsSpan(0, original.Length - random.Next(1, 50)));
        }
    }

    [Fact]
    public void Random_bytes_are_read_or_refused()
    {
        var random = new Random(11);
        var valid = Batch.Of("a", "b");
        for (var i = 0; i < 20_000; i++)
        {
            var batch = new byte[random.Next(0, 200)];
            random.NextBytes(batch);
            if (batch.Length >= RecordBatchHeader.SizeBytes && i % 2 == 0)
            {
                // The header is valid, so that the records are read.
                valid.AsSpan(0, RecordBatchHeader.SizeBytes).CopyTo(batch);
                var header = Batch.HeaderOf(batch) with
                {
                    LengthAfterPrefix = batch.Length - 12,
                    Attributes = new((short)(i / 2 % 8)),
                    RecordCount = i % 5,
                };
                header.Write(batch);
            }
            ReadOrFail(batch);
            RecordBatchValidator.CheckProduce(batch, out _);
            RecordBatchValidator.CheckStored(batch, out _);
        }
    }

    [Fact]
    public void Headers_that_do_not_fill_their_record_are_refused()
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(1, OptionalBytes.Null, "v".Utf8(), [new("name", [1, 2, 3])]);
        var batch = builder.Build();
        batch[^4]++; // the header value's length
        Assert.Throws<RecordFormatException>(() => Batch.Read(batch));
    }

    [Fact]
    public void An_undefined_codec_is_unsupported() =>
        Assert.Equal(ErrorCode.UnsupportedCompressionType,
            Assert.Throws<RecordFormatException>(() => Batch.Read(Batch.Of("a").With(h => h with { Attributes = new(7) }))).Code);

    private static byte[] Compressed(CompressionCodec codec, byte[] value)
    {
        using var builder = new RecordBatchBuilder(new() { Codec = codec });
        builder.Append(1000, "key".Utf8(), value);
        return builder.Build();
    }

    private static void ReadOrFail(ReadOnlySpan<byte> batch)
    {
        try
        {
            Batch.Read(batch, Limit);
        }
        catch (RecordFormatException)
        {
        }
    }
}
