using System.Buffers.Binary;
using K4os.Compression.LZ4;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>Implements lz4 frames (KIP-57). Blocks are independent and have 64 KiB, because Java's client can read no others.</summary>
internal sealed class Lz4Compressor : ICompressor
{
    private const int BlockBytes = 64 << 10;

    /// <summary>Kafka's default level. As in Java's client it selects the fast compressor, and all other levels the high
    /// one.</summary>
    private const int DefaultLevel = 9;

    /// <summary>The header has the magic number, the flags (version 1, independent blocks), the block size, and a checksum.</summary>
    private static ReadOnlySpan<byte> FrameHeader => [0x04, 0x22, 0x4D, 0x18, 0x60, 0x40, 0x82];

    public void Compress(ReadOnlySpan<byte> records, PooledBuffer output, int? level = null)
    {
        output.Write(FrameHeader);
        for (; !records.IsEmpty; records = records[Math.Min(BlockBytes, records.Length)..])
            WriteBlock(records[..Math.Min(BlockBytes, records.Length)], output, LevelOf(level));
        output.Write([0, 0, 0, 0]);
    }

    public void Decompress(ReadOnlySpan<byte> compressed, IRecordSink output)
    {
        do compressed = Lz4FrameReader.ReadFrame(compressed, output);
        while (!compressed.IsEmpty);
    }

    private static void WriteBlock(ReadOnlySpan<byte> block, PooledBuffer output, LZ4Level level)
    {
        var framed = output.GetSpan(sizeof(uint) + LZ4Codec.MaximumOutputSize(block.Length));
        var length = LZ4Codec.Encode(block, framed[sizeof(uint)..], level);
        var isStored = length >= block.Length;
        if (isStored)
        {
            length = block.Length;
            block.CopyTo(framed[sizeof(uint)..]);
        }
        BinaryPrimitives.WriteUInt32LittleEndian(framed, (uint)length | (isStored ? Lz4FrameReader.StoredBlock : 0));
        output.Advance(sizeof(uint) + length);
    }

    private static LZ4Level LevelOf(int? level) => level is null or DefaultLevel
        ? LZ4Level.L00_FAST
        : (LZ4Level)Math.Clamp(level.Value, (int)LZ4Level.L03_HC, (int)LZ4Level.L12_MAX);
}
