using System.Buffers.Binary;
using Snappier;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Implements Snappy. It writes the format of xerial's snappy-java, as Java's client does: a 16-byte header, then blocks of 32
/// KiB, each after its compressed size. It can also read one raw block.</summary>
internal sealed class SnappyCompressor : ICompressor
{
    private const int BlockBytes = 32 << 10;
    private const int FrameVersion = 1;

    /// <summary>A copy of 64 bytes takes 3 bytes, so decompression makes the input at most 22 times as long.</summary>
    private const int MaxRatio = 22;

    private static ReadOnlySpan<byte> Magic => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    private const int FrameHeaderBytes = 16;

    public void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null)
    {
        var header = output.GetSpan(FrameHeaderBytes);
        Magic.CopyTo(header);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], FrameVersion);
        BinaryPrimitives.WriteInt32BigEndian(header[12..], FrameVersion); // This field has the oldest version that can read the format.
        output.Advance(FrameHeaderBytes);
        while (!records.IsEmpty)
        {
            var block = records[..Math.Min(BlockBytes, records.Length)];
            var framed = output.GetSpan(sizeof(int) + Snappy.GetMaxCompressedLength(block.Length));
            var length = Snappy.Compress(block, framed[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(framed, length);
            output.Advance(sizeof(int) + length);
            records = records[block.Length..];
        }
    }

    public void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output)
    {
        if (!compressed.StartsWith(Magic))
        {
            DecompressBlock(compressed, output);
            return;
        }
        if (compressed.Length < FrameHeaderBytes) throw Corrupt();
        compressed = compressed[FrameHeaderBytes..];
        while (!compressed.IsEmpty)
        {
            if (!BinaryPrimitives.TryReadInt32BigEndian(compressed, out var length)) throw Corrupt();
            compressed = compressed[sizeof(int)..];
            if (length < 0 || length > compressed.Length) throw Corrupt();
            DecompressBlock(compressed[..length], output);
            compressed = compressed[length..];
        }
    }

    private static void DecompressBlock(ReadOnlySpan<byte> block, IRecordSink output)
    {
        if (!TryReadLength(block, out var length) || length > (long)MaxRatio * block.Length) throw Corrupt();
        if (length > output.MaxBytes - output.Length) throw output.TooLarge();
        if (length == 0) return;
        try
        {
            output.Advance(Snappy.Decompress(block, output.GetSpan((int)length)[..(int)length]));
        }
        catch (Exception e) when (e is InvalidDataException or InvalidOperationException or ArgumentException)
        {
            throw Corrupt(e);
        }
    }

    /// <summary>Reads the decompressed size that a raw block starts with: unsigned, 7 bits per byte, at most 32 bits.</summary>
    private static bool TryReadLength(ReadOnlySpan<byte> block, out uint length)
    {
        var value = 0UL;
        for (var i = 0; i < 5 && i < block.Length; i++)
        {
            value |= (ulong)(block[i] & 0x7F) << (7 * i);
            if (block[i] >= 0x80) continue;
            length = (uint)value;
            return value <= uint.MaxValue;
        }
        length = 0;
        return false;
    }

    private static RecordFormatException Corrupt(Exception? inner = null) =>
        new(ErrorCode.CorruptMessage, "The records are not valid Snappy data", inner);
}
