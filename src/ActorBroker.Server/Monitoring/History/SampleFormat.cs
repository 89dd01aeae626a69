using System.Buffers.Binary;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Monitoring;

/// <summary>The stored form of samples. A reader finds each sample by its marker and checks its CRC, so a torn write or a corrupt byte
/// loses only that sample.</summary>
/// <remarks>All numbers are little-endian: the marker <c>ABH1</c>, the CRC-32C of the rest, the time (int64), the number of values (int32),
/// a byte that is 1 for a complete sample, and each value as a hash (uint64) and a float.</remarks>
internal static class SampleFormat
{
    public const int HeaderBytes = 21;
    public const int ValueBytes = 12;
    private const int CrcAt = 4;
    private const int TimeAt = 8;
    private const int CountAt = 16;
    private const int CompleteAt = 20;

    private static ReadOnlySpan<byte> Marker => "ABH1"u8;

    public static byte[] Write(HistorySample sample)
    {
        var bytes = new byte[HeaderBytes + (sample.Values.Count * ValueBytes)];
        Marker.CopyTo(bytes);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(TimeAt), sample.TimeMs);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(CountAt), sample.Values.Count);
        bytes[CompleteAt] = sample.IsComplete ? (byte)1 : (byte)0;
        var rest = bytes.AsSpan(HeaderBytes);
        foreach (var (hash, value) in sample.Values)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(rest, hash);
            BinaryPrimitives.WriteSingleLittleEndian(rest[sizeof(ulong)..], value);
            rest = rest[ValueBytes..];
        }
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(CrcAt), Crc32C.Compute(bytes.AsSpan(TimeAt)));
        return bytes;
    }

    /// <summary>Reads one series from all intact samples. A value is null if it is unknown.</summary>
    public static List<(long TimeMs, double? Value)> Read(ReadOnlySpan<byte> file, ulong hash)
    {
        List<(long, double?)> points = [];
        while (file.IndexOf(Marker) is >= 0 and var start)
        {
            file = file[start..];
            var length = IntactLength(file);
            if (length > 0) points.Add((BinaryPrimitives.ReadInt64LittleEndian(file[TimeAt..]), ValueOf(file[..length], hash)));
            // The next marker can happen to complete a sample that lost its last bytes.
            file = file[Math.Max(length - Marker.Length, 1)..];
        }
        return points;
    }

    /// <returns>Zero if the bytes do not begin with an intact sample.</returns>
    private static int IntactLength(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < HeaderBytes) return 0;
        var length = HeaderBytes + ((long)BinaryPrimitives.ReadUInt32LittleEndian(bytes[CountAt..]) * ValueBytes);
        return length <= bytes.Length
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes[CrcAt..]) == Crc32C.Compute(bytes[TimeAt..(int)length]) ? (int)length : 0;
    }

    private static double? ValueOf(ReadOnlySpan<byte> sample, ulong hash)
    {
        for (var rest = sample[HeaderBytes..]; !rest.IsEmpty; rest = rest[ValueBytes..])
        {
            if (BinaryPrimitives.ReadUInt64LittleEndian(rest) != hash) continue;
            var value = BinaryPrimitives.ReadSingleLittleEndian(rest[sizeof(ulong)..]);
            return float.IsFinite(value) ? value : null;
        }
        return sample[CompleteAt] == 1 ? 0 : null;
    }
}
