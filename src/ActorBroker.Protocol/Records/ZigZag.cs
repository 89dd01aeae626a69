using System.Numerics;

namespace ActorBroker.Protocol.Records;

/// <summary>
/// The signed variable-length numbers in records: zigzag, then 7 bits per byte, lowest first. The lengths in flexible versions of
/// the protocol are unsigned and have another encoding, see <see cref="Kafka.WireReader"/>.
/// </summary>
internal static class ZigZag
{
    public const int MaxBytesOfInt64 = 10;

    /// <summary>Java's consumer fails on a longer encoding, also of a small number.</summary>
    private const int MaxBytesOfInt32 = 5;

    /// <returns>False if the bytes end within the number, or if it has more than 32 bits. The position is then undefined.</returns>
    public static bool TryReadInt32(ReadOnlySpan<byte> bytes, ref int position, out int value)
    {
        var start = position;
        if (!TryReadInt64(bytes, ref position, out var wide) || wide != (int)wide || position - start > MaxBytesOfInt32)
        {
            value = 0;
            return false;
        }
        value = (int)wide;
        return true;
    }

    /// <returns>False if the bytes end within the number, or if it has more than 64 bits. The position is then undefined.</returns>
    public static bool TryReadInt64(ReadOnlySpan<byte> bytes, ref int position, out long value)
    {
        var raw = 0UL;
        for (var shift = 0; shift < 64 && (uint)position < (uint)bytes.Length; shift += 7)
        {
            var octet = bytes[position++];
            if (shift == 63 && octet > 1) break;
            raw |= (ulong)(octet & 0x7F) << shift;
            if (octet < 0x80)
            {
                value = (long)(raw >> 1) ^ -(long)(raw & 1);
                return true;
            }
        }
        value = 0;
        return false;
    }

    public static int SizeOf(long value) => (BitOperations.Log2(Encode(value) | 1) / 7) + 1;

    /// <returns>How many bytes were written.</returns>
    public static int Write(Span<byte> bytes, long value)
    {
        var raw = Encode(value);
        var count = 0;
        for (; raw >= 0x80; raw >>= 7) bytes[count++] = (byte)(raw | 0x80);
        bytes[count++] = (byte)raw;
        return count;
    }

    private static ulong Encode(long value) => (ulong)((value << 1) ^ (value >> 63));
}
