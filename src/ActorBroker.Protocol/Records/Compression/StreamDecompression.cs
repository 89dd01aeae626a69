namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Decompresses with codecs whose library has a stream.</summary>
internal static class StreamDecompression
{
    /// <param name="open">Creates the stream of decompressed bytes from that of compressed ones.</param>
    /// <param name="codec">The codec's name, for the error.</param>
    /// <exception cref="RecordFormatException">The bytes are damaged, or too large for the output.</exception>
    public static unsafe void Decompress(
        ReadOnlySpan<byte> compressed, IRecordSink output, Func<Stream, Stream> open, string codec)
    {
        if (compressed.IsEmpty) throw Corrupt(codec);
        fixed (byte* start = compressed)
        {
            using var input = new UnmanagedMemoryStream(start, compressed.Length);
            using var plain = open(input);
            Span<byte> probe = stackalloc byte[1]; // Checks whether the stream ends when the output is full.
            while (Read(plain, output.Length == output.MaxBytes ? probe : output.GetSpan(), codec) is var read and > 0)
            {
                if (output.Length == output.MaxBytes) throw output.TooLarge();
                output.Advance(read);
            }
        }
    }

    private static int Read(Stream plain, Span<byte> target, string codec)
    {
        try
        {
            return plain.Read(target);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // The input is in memory, so any exception means damaged bytes. Each library has its own exception types.
            throw Corrupt(codec, e);
        }
    }

    private static RecordFormatException Corrupt(string codec, Exception? inner = null) =>
        new(ErrorCode.CorruptMessage, $"The records are not valid {codec} data", inner);
}
