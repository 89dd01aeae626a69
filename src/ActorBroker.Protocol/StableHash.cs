namespace ActorBroker.Protocol;

/// <summary>
/// Hash codes that are the same in each process, unlike .NET's own. The enumeration order of a hash table depends on them, and it
/// must be the same when another process repeats a simulation.
/// </summary>
internal static class StableHash
{
    private const uint FnvBasis = 2166136261;
    private const uint FnvPrime = 16777619;

    /// <summary>Computes FNV-1a over the low bytes of the characters, because names of topics are ASCII.</summary>
    public static int Of(string name)
    {
        var hash = FnvBasis;
        foreach (var c in name) hash = (hash ^ (byte)c) * FnvPrime;
        return (int)hash;
    }

    /// <summary>The same hash code for a name in UTF-8.</summary>
    public static int Of(ReadOnlySpan<byte> name)
    {
        var hash = FnvBasis;
        foreach (var b in name) hash = (hash ^ b) * FnvPrime;
        return (int)hash;
    }
}
