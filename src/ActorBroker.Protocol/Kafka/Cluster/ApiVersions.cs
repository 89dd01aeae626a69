namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks for the broker's APIs, versions and features (KIP-511, KIP-584).</summary>
[KafkaRequest<ApiVersionsResponse>(18, "0-4", Flexible = "3+")]
internal sealed partial record ApiVersionsRequest([Versions("3+")] string ClientSoftwareName, [Versions("3+")] string ClientSoftwareVersion)
{
    /// <summary>Returns whether the name and the version are safe for metrics and logs. Otherwise the response is InvalidRequest.</summary>
    public bool HasValidSoftware(short version) =>
        version < 3 || (IsSoftwareWord(ClientSoftwareName) && IsSoftwareWord(ClientSoftwareVersion));

    /// <summary>A valid word has letters and digits, and may have dots and dashes inside.</summary>
    private static bool IsSoftwareWord(string word) =>
        word.Length > 0
        && char.IsAsciiLetterOrDigit(word[0])
        && char.IsAsciiLetterOrDigit(word[^1])
        && word.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-');
}

internal sealed partial record ApiVersionsResponse
{
    public ErrorCode ErrorCode { get; init; }

    public ApiVersion[] ApiKeys { get; init; } = [];

    [Versions("1+")] public int ThrottleTimeMs { get; init; }

    [Tag(0)] public SupportedFeature[] SupportedFeatures { get; init; } = [];

    /// <summary>The epoch is -1 if the <see cref="FinalizedFeatures"/> are unknown.</summary>
    [Tag(1)] public long FinalizedFeaturesEpoch { get; init; } = -1;

    [Tag(2)] public FinalizedFeature[] FinalizedFeatures { get; init; } = [];

    [Tag(3)] public bool ZkMigrationReady { get; init; }

    /// <summary>The cluster-wide version. Its levels are ActorBroker's own, not those of Kafka's releases.</summary>
    public const string MetadataVersion = "metadata.version";

    /// <summary>With this feature each transaction has an epoch of its own (KIP-890).</summary>
    private const string TransactionVersion = "transaction.version";

    /// <summary>This feature stands for share groups (KIP-932).</summary>
    private const string ShareVersion = "share.version";

    /// <summary>The response with all APIs of <see cref="ApiVersionTable"/>.</summary>
    public static ApiVersionsResponse Advertised()
    {
        var all = ApiVersionTable.All;
        var keys = new ApiVersion[all.Length];
        for (var i = 0; i < keys.Length; i++) keys[i] = new ApiVersion(all[i].Key, all[i].AdvertisedMin, all[i].Max);
        return new ApiVersionsResponse
        {
            ApiKeys = keys,
            SupportedFeatures = [new(TransactionVersion, MinVersion: 0, MaxVersion: 2), new(ShareVersion, MinVersion: 0, MaxVersion: 1)],
            FinalizedFeaturesEpoch = 0,
            FinalizedFeatures =
            [
                new(TransactionVersion, MaxVersionLevel: 2, MinVersionLevel: 2), new(ShareVersion, MaxVersionLevel: 1, MinVersionLevel: 1),
            ],
        };
    }

    /// <summary>
    /// The response to an unsupported version of ApiVersions. It must be written in version 0, and has the supported versions of
    /// ApiVersions, so that the client can retry with one of them.
    /// </summary>
    public static ApiVersionsResponse UnsupportedVersion()
    {
        ApiVersionTable.TryGet(ApiKey.ApiVersions, out var range);
        return new ApiVersionsResponse
        {
            ErrorCode = ErrorCode.UnsupportedVersion,
            ApiKeys = [new ApiVersion(range.Key, range.AdvertisedMin, range.Max)],
        };
    }

    /// <summary>Clients of v3 refuse a feature whose lowest version is 0 (KAFKA-17011).</summary>
    internal ApiVersionsResponse BeforeWrite(short version) =>
        version >= 4 ? this : this with { SupportedFeatures = Array.FindAll(SupportedFeatures, static feature => feature.MinVersion > 0) };

    public readonly record struct ApiVersion(ApiKey ApiKey, short MinVersion, short MaxVersion);

    public readonly record struct SupportedFeature(string Name, short MinVersion, short MaxVersion);

    public readonly record struct FinalizedFeature(string Name, short MaxVersionLevel, short MinVersionLevel);
}
