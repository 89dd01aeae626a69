using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using K4os.Compression.LZ4;

namespace ActorBroker.Protocol.Records.Compression;

/// <summary>
/// Reads lz4's frame format, version 1: a descriptor, blocks that may refer to the 64 KiB before them, and an end mark. The
/// descriptor says which checksums there are.
/// </summary>
internal static class Lz4FrameReader
{
    /// <summary>This bit is set in the size of a block that is not compressed.</summary>
    public const uint StoredBlock = 1u << 31;

    private const uint Magic = 0x184D2204;
    private const int MaxDistance = 64 << 10;

    /// <returns>The bytes after the frame.</returns>
    /// <exception cref="RecordFormatException">The bytes are not an lz4 frame, or too large for the output.</exception>
    public static ReadOnlySpan<byte> ReadFrame(ReadOnlySpan<byte> compressed, IRecordSink output)
    {
        if (TakeUInt32(ref compressed) != Magic) throw Corrupt();
        var descriptor = Descriptor.Take(ref compressed);
        var checksum = descriptor.HasContentChecksum ? new XxHash32() : null;
        var scratch = ArrayPool<byte>.Shared.Rent(descriptor.MaxBlockBytes);
        var history = descriptor.HasIndependentBlocks ? [] : ArrayPool<byte>.Shared.Rent(MaxDistance);
        try
        {
            var remembered = 0;
            while (TakeUInt32(ref compressed) is var size and not 0)
            {
                var block = Take(ref compressed, size & ~StoredBlock);
                if (descriptor.HasBlockChecksums) Check(block, TakeUInt32(ref compressed));
                if ((size & StoredBlock) == 0)
                    block = Decode(block, scratch.AsSpan(0, descriptor.MaxBlockBytes), history.AsSpan(0, remembered));
                checksum?.Append(block);
                output.Write(block);
                if (!descriptor.HasIndependentBlocks) remembered = Remember(block, history, remembered);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(scratch);
            ArrayPool<byte>.Shared.Return(history);
        }
        if (checksum is not null && checksum.GetCurrentHashAsUInt32() != TakeUInt32(ref compressed)) throw Corrupt();
        return compressed;
    }

    /// <summary>Checks that the bytes are one frame with independent blocks. Java's consumer reads nothing else, so Kafka refuses other
    /// frames. <see cref="ReadFrame"/> accepts them, because they are valid LZ4.</summary>
    /// <exception cref="RecordFormatException">Not each consumer could read the bytes.</exception>
    public static void CheckPortable(ReadOnlySpan<byte> compressed)
    {
        if (TakeUInt32(ref compressed) != Magic) throw Corrupt();
        var descriptor = Descriptor.Take(ref compressed);
        while (TakeUInt32(ref compressed) is var size and not 0)
        {
            if (Take(ref compressed, size & ~StoredBlock).Length > descriptor.MaxBlockBytes) throw Corrupt();
            if (descriptor.HasBlockChecksums) TakeUInt32(ref compressed);
        }
        if (descriptor.HasContentChecksum) TakeUInt32(ref compressed);
        if (!descriptor.HasIndependentBlocks || !compressed.IsEmpty)
            throw new RecordFormatException(ErrorCode.CorruptMessage, "The records are not a single lz4 frame with independent blocks");
    }

    private static ReadOnlySpan<byte> Decode(ReadOnlySpan<byte> block, Span<byte> target, ReadOnlySpan<byte> before)
    {
        var length = LZ4Codec.Decode(block, target, before);
        return length > 0 ? target[..length] : throw Corrupt();
    }

    /// <summary>Keeps the last 64 KiB of the frame's content, to which the next block may refer.</summary>
    /// <returns>The new number of bytes in the history.</returns>
    private static int Remember(ReadOnlySpan<byte> block, Span<byte> history, int length)
    {
        var added = Math.Min(block.Length, MaxDistance);
        var kept = Math.Min(length, MaxDistance - added);
        history[(length - kept)..length].CopyTo(history);
        block[^added..].CopyTo(history[kept..]);
        return kept + added;
    }

    private static void Check(ReadOnlySpan<byte> bytes, uint checksum)
    {
        if (XxHash32.HashToUInt32(bytes) != checksum) throw Corrupt();
    }

    private static uint TakeUInt32(ref ReadOnlySpan<byte> source) =>
        BinaryPrimitives.ReadUInt32LittleEndian(Take(ref source, sizeof(uint)));

    private static ReadOnlySpan<byte> Take(ref ReadOnlySpan<byte> source, uint count)
    {
        if (count > source.Length) throw Corrupt();
        var taken = source[..(int)count];
        source = source[(int)count..];
        return taken;
    }

    private static RecordFormatException Corrupt() => new(ErrorCode.CorruptMessage, "The records are not an lz4 frame");

    /// <summary>The format of a frame's blocks.</summary>
    private readonly record struct Descriptor(byte Flags, byte BlockSize)
    {
        public bool HasIndependentBlocks => (Flags & 0x20) != 0;
        public bool HasBlockChecksums => (Flags & 0x10) != 0;
        public bool HasContentChecksum => (Flags & 0x04) != 0;

        /// <summary>A block has at most 64 KiB, 256 KiB, 1 MiB or 4 MiB.</summary>
        public int MaxBlockBytes => 1 << (8 + (2 * (BlockSize >> 4)));

        private bool HasContentSize => (Flags & 0x08) != 0;

        /// <summary>A known descriptor has version 1, no dictionary, a known block size and no reserved bit.</summary>
        private bool IsKnown => (Flags & 0xC3) == 0x40 && BlockSize is 0x40 or 0x50 or 0x60 or 0x70;

        public static Descriptor Take(ref ReadOnlySpan<byte> source)
        {
            var all = source;
            var bytes = Lz4FrameReader.Take(ref source, 2);
            var descriptor = new Descriptor(bytes[0], bytes[1]);
            if (descriptor.HasContentSize) Lz4FrameReader.Take(ref source, sizeof(ulong));
            var checksum = (byte)(XxHash32.HashToUInt32(all[..^source.Length]) >> 8);
            return descriptor.IsKnown && Lz4FrameReader.Take(ref source, 1)[0] == checksum ? descriptor : throw Corrupt();
        }
    }
}
