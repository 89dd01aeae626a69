using System.IO.Compression;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Implements gzip (RFC 1952) with .NET's zlib.</summary>
internal sealed class GzipCompressor : ICompressor
{
    private const int DefaultLevel = -1; // This selects zlib's default of 6, as CompressionLevel.Optimal does.

    public void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null)
    {
        var options = new ZLibCompressionOptions { CompressionLevel = level ?? DefaultLevel };
        using var gzip = new GZipStream(new PooledBufferStream(output), options);
        gzip.Write(records);
    }

    public void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output) => StreamDecompression.Decompress(
        compressed, output, static input => new GZipStream(input, CompressionMode.Decompress), "gzip");
}
