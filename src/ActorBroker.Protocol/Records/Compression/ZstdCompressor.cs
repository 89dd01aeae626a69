using ZstdSharp;
using ZstdSharp.Unsafe;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Implements zstd (KIP-110).</summary>
internal sealed class ZstdCompressor : ICompressor
{
    private const int DefaultLevel = 3;

    /// <summary>The largest window that a frame may ask for: 128 MiB, as Java's producer does at level 22. The decoder touches only as much
    /// of the window as the frame has content.</summary>
    private const int MaxWindowLog = 27;

    public void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null)
    {
        using var zstd = new Compressor(level ?? DefaultLevel);
        output.Advance(zstd.Wrap(records, output.GetSpan(Compressor.GetCompressBound(records.Length))));
    }

    public void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output) =>
        StreamDecompression.Decompress(compressed, output, Open, "a zstd frame");

    private static DecompressionStream Open(Stream input)
    {
        var plain = new DecompressionStream(input);
        plain.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, MaxWindowLog);
        return plain;
    }
}
