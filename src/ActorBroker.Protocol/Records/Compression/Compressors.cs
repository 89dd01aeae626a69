namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Kafka's compression codecs.</summary>
internal static class Compressors
{
    private static readonly GzipCompressor Gzip = new();
    private static readonly SnappyCompressor Snappy = new();
    private static readonly Lz4Compressor Lz4 = new();
    private static readonly ZstdCompressor Zstd = new();

    /// <exception cref="RecordFormatException">No codec has this number, or it is
    /// <see cref="CompressionCodec.None"/>.</exception>
    public static ICompressor For(CompressionCodec codec) => codec switch
    {
        CompressionCodec.Gzip => Gzip,
        CompressionCodec.Snappy => Snappy,
        CompressionCodec.Lz4 => Lz4,
        CompressionCodec.Zstd => Zstd,
        _ => throw new RecordFormatException(
            ErrorCode.UnsupportedCompressionType, $"Unknown compression codec {(int)codec}"),
    };

    /// <summary>Parses Kafka's names: none, gzip, snappy, lz4, zstd.</summary>
    public static bool TryParse(string? name, out CompressionCodec codec)
    {
        CompressionCodec? parsed = name?.ToLowerInvariant() switch
        {
            "none" or "uncompressed" => CompressionCodec.None,
            "gzip" => CompressionCodec.Gzip,
            "snappy" => CompressionCodec.Snappy,
            "lz4" => CompressionCodec.Lz4,
            "zstd" => CompressionCodec.Zstd,
            _ => null,
        };
        codec = parsed ?? CompressionCodec.None;
        return parsed is not null;
    }
}

/// <summary>Compresses and decompresses the records of batches. A compressor has no state, so several threads may use it.</summary>
internal interface ICompressor
{
    /// <param name="level">The codec's compression level, or null for Kafka's default. Snappy has no levels.</param>
    void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null);

    /// <summary>Fails when the output exceeds its maximum size, and never allocates more than that.</summary>
    /// <exception cref="RecordFormatException">The bytes are damaged, or too large for the output.</exception>
    void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output);
}
