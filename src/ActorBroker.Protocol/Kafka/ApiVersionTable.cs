namespace ActorBroker.Protocol.Kafka;

/// <summary>The supported versions of one API.</summary>
/// <param name="AdvertisedMin">The lowest version that ApiVersions lists. It is below <paramref name="Min"/> only for Produce.</param>
/// <param name="FlexibleFrom">The first version with compact lengths and tagged fields (KIP-482).</param>
internal readonly record struct ApiVersionRange(ApiKey Key, short Min, short Max, short AdvertisedMin, short FlexibleFrom);

/// <summary>The supported versions of all APIs, from the <see cref="KafkaRequestAttribute{TResponse}"/> of their requests.</summary>
/// <remarks>The minima are those of Kafka 4 (KIP-896), except that of <see cref="ListOffsetsRequest"/>.</remarks>
internal static partial class ApiVersionTable
{
    private static readonly ApiVersionRange[] Ranges = Declared();

    private static readonly ApiVersionRange?[] ByKey = Index();

    /// <summary>The supported APIs, ordered by key.</summary>
    public static ReadOnlySpan<ApiVersionRange> All => Ranges;

    public static bool TryGet(ApiKey key, out ApiVersionRange range)
    {
        var known = (uint)key < (uint)ByKey.Length ? ByKey[(int)key] : null;
        range = known.GetValueOrDefault();
        return known.HasValue;
    }

    public static bool Serves(ApiKey key, short version) =>
        TryGet(key, out var range) && version >= range.Min && version <= range.Max;

    /// <summary>Returns whether this version has compact lengths and tagged fields. An unknown API has neither.</summary>
    public static bool IsFlexible(ApiKey key, short version) => TryGet(key, out var range) && version >= range.FlexibleFrom;

    private static partial ApiVersionRange[] Declared();

    private static ApiVersionRange?[] Index()
    {
        var byKey = new ApiVersionRange?[(int)Ranges[^1].Key + 1];
        foreach (var range in Ranges) byKey[(int)range.Key] = range;
        return byKey;
    }
}
