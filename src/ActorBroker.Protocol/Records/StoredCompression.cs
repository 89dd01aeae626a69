using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Protocol.Records;

/// <summary>The <c>compression.type</c> of a topic, if that is not <c>producer</c>. The broker compresses all batches with this
/// codec.</summary>
/// <param name="Level">The codec's compression level, or null for Kafka's default.</param>
internal readonly record struct StoredCompression(CompressionCodec Codec, int? Level = null)
{
    /// <summary>
    /// Compresses the records of a batch with this codec, which takes time. The header's other fields do not change.
    /// </summary>
    /// <param name="batch">A whole batch with a valid CRC.</param>
    /// <param name="maxDecompressedBytes">The decompressed records may have at most this many bytes.</param>
    /// <exception cref="RecordFormatException">The records can't be decompressed, or are too large.</exception>
    public byte[] Apply(ReadOnlySpan<byte> batch, int maxDecompressedBytes)
    {
        if (!RecordBatchHeader.TryRead(batch, out var header))
            throw new RecordFormatException(ErrorCode.CorruptMessage, $"The batch ({batch.Length} bytes) is shorter than a batch header");
        var records = batch[RecordBatchHeader.SizeBytes..];
        using var plain = new PooledBuffer(maxDecompressedBytes);
        using var output = new PooledBuffer(initialBytes: batch.Length);
        if (header.Attributes.Codec != CompressionCodec.None)
        {
            Compressors.For(header.Attributes.Codec).Decompress(records, plain);
            records = plain.WrittenSpan;
        }
        output.Write(batch[..RecordBatchHeader.SizeBytes]);
        if (Codec == CompressionCodec.None) output.Write(records);
        else Compressors.For(Codec).Compress(records, output, Level);

        var stored = output.WrittenSpan.ToArray();
        header = header with
        {
            LengthAfterPrefix = stored.Length - RecordBatchHeader.PrefixBytes,
            Attributes = header.Attributes.With(Codec),
        };
        header.Write(stored);
        (header with { Crc = RecordBatchHeader.ComputeCrc(stored) }).Write(stored);
        return stored;
    }
}
