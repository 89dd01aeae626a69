namespace ActorBroker.Journal.Keys;

/// <summary>A Bloom filter of the keys in a run. With two bytes for each key, it is wrong about 6 of 10,000 other keys.</summary>
internal static class KeyFilter
{
    private const int BytesPerKey = 2;
    private const int Probes = 8;

    public static int SizeBytes(int keys) => BytesPerKey * Math.Max(keys, 4);

    public static void Add(Span<byte> filter, UInt128 key)
    {
        for (var probe = 0; probe < Probes; probe++)
        {
            var bit = BitOf(key, probe, filter.Length);
            filter[(int)(bit / 8)] |= (byte)(1 << (int)(bit % 8));
        }
    }

    public static bool MayContain(ReadOnlySpan<byte> filter, UInt128 key)
    {
        for (var probe = 0; probe < Probes; probe++)
        {
            var bit = BitOf(key, probe, filter.Length);
            if ((filter[(int)(bit / 8)] & (1 << (int)(bit % 8))) == 0) return false;
        }
        return true;
    }

    /// <summary>The key is a hash already, so its two halves give all probes (Kirsch and Mitzenmacher).</summary>
    private static ulong BitOf(UInt128 key, int probe, int sizeBytes) =>
        unchecked((ulong)key + ((ulong)probe * (ulong)(key >> 64))) % (8 * (ulong)sizeBytes);
}
