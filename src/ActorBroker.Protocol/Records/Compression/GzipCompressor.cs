using System.IO.Compression;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Implements gzip (RFC 1952) with .NET's zlib.</summary>
internal sealed class GzipCompressor : ICompressor
{
    private const int DefaultLevel = -1; // This selects zlib's default of 6, as CompressionLevel.Optimal does.

    /// <summary>.NET 8 lacks this type. Only a broker chooses a level, and brokers run on a later release.</summary>
    private static readonly Type? LevelOptions = typeof(GZipStream).Assembly.GetType("System.IO.Compression.ZLibCompressionOptions");

    public void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null)
    {
        var stream = new PooledBufferStream(output);
        using var gzip = level is null or DefaultLevel ? new GZipStream(stream, CompressionLevel.Optimal) : WithLevel(stream, level.Value);
        gzip.Write(records);
    }

    public void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output) => StreamDecompression.Decompress(
        compressed, output, static input => new GZipStream(input, CompressionMode.Decompress), "gzip");

    private static GZipStream WithLevel(Stream output, int level)
    {
        var type = LevelOptions ?? throw new PlatformNotSupportedException("gzip compression levels require .NET 9 or later.");
        var options = Activator.CreateInstance(type);
        type.GetProperty(nameof(CompressionLevel))!.SetValue(options, level);
        return (GZipStream)Activator.CreateInstance(typeof(GZipStream), output, options, false)!;
    }
}
