namespace ActorBroker.Protocol.Kafka;

/// <summary>Changes the levels of the cluster's features (KIP-584, KIP-778).</summary>
[KafkaRequest<UpdateFeaturesResponse>(57, "0-2", Flexible = "0+")]
internal sealed partial record UpdateFeaturesRequest(
    UpdateFeaturesRequest.Update[] Updates,
    [First] int TimeoutMs,
    [Versions("1+")] bool ValidateOnly = false)
{
    public const sbyte Upgrade = 1;

    public const sbyte SafeDowngrade = 2;

    /// <param name="Level">The new level. Level 0 switches the feature off.</param>
    public readonly record struct Update(string Feature, short Level, [Codec(typeof(UpgradeTypes))] sbyte UpgradeType = Upgrade);

    /// <summary>Version 0 has only a boolean, which allows a downgrade.</summary>
    internal static class UpgradeTypes
    {
        public static sbyte Read(ref WireReader wire, short version) =>
            version >= 1 ? wire.Int8() : wire.Boolean() ? SafeDowngrade : Upgrade;

        public static void Write(WireWriter wire, sbyte type, short version)
        {
            if (version >= 1) wire.Int8(type);
            else wire.Boolean(type != Upgrade);
        }
    }
}

/// <summary>From v2 on, all updates succeed or fail together.</summary>
internal sealed partial record UpdateFeaturesResponse(
    ErrorCode ErrorCode,
    string? ErrorMessage,
    [Versions("0-1")] UpdateFeaturesResponse.Result[] Results,
    [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(string Feature, ErrorCode ErrorCode, string? ErrorMessage = null);
}
