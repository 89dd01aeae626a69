namespace ActorBroker.Protocol.Kafka;

/// <summary>UpdateFeatures: key 57, versions 0-2, flexible (KIP-584). v1 adds the kinds of downgrades and the dry run (KIP-778).</summary>
public sealed record UpdateFeaturesRequest(UpdateFeaturesRequest.Update[] Updates, int TimeoutMs, bool ValidateOnly = false)
    : IRequest<UpdateFeaturesRequest, UpdateFeaturesResponse>
{
    public const sbyte Upgrade = 1;

    public const sbyte SafeDowngrade = 2;

    public static ApiKey Key => ApiKey.UpdateFeatures;

    public static UpdateFeaturesRequest Read(ref WireReader wire, short version)
    {
        var timeout = wire.Int32();
        var request = new UpdateFeaturesRequest(wire.Array<Update>(flexible: true, version), timeout, version >= 1 && wire.Boolean());
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.Int32(TimeoutMs);
        wire.Array(Updates, flexible: true, version);
        if (version >= 1) wire.Boolean(ValidateOnly);
        wire.NoTags();
    }

    /// <param name="Level">0: the feature is to be switched off.</param>
    /// <param name="UpgradeType">v0 only says whether a downgrade is allowed.</param>
    public readonly record struct Update(string Feature, short Level, sbyte UpgradeType = Upgrade) : IWireValue<Update>
    {
        public static Update Read(ref WireReader wire, short version)
        {
            var update = new Update(
                wire.String(flexible: true), wire.Int16(), version >= 1 ? wire.Int8() : wire.Boolean() ? SafeDowngrade : Upgrade);
            wire.SkipTags();
            return update;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.String(Feature, flexible: true);
            wire.Int16(Level);
            if (version >= 1) wire.Int8(UpgradeType);
            else wire.Boolean(UpgradeType != Upgrade);
            wire.NoTags();
        }
    }
}

/// <summary>UpdateFeatures: key 57, versions 0-2, flexible. v2 has no results, because all updates succeed or fail together.</summary>
public sealed record UpdateFeaturesResponse(
    ErrorCode ErrorCode, string? ErrorMessage, UpdateFeaturesResponse.Result[] Results, int ThrottleTimeMs = 0)
    : IWireValue<UpdateFeaturesResponse>
{
    public static UpdateFeaturesResponse Read(ref WireReader wire, short version)
    {
        var throttle = wire.Int32();
        var response = new UpdateFeaturesResponse(
            wire.ErrorCode(), wire.NullableString(flexible: true), version <= 1
                ? wire.Array<Result>(flexible: true, version) : [], throttle);
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ThrottleTime(ThrottleTimeMs);
        wire.ErrorCode(ErrorCode);
        wire.NullableString(ErrorMessage, flexible: true);
        if (version <= 1) wire.Array(Results, flexible: true, version);
        wire.NoTags();
    }

    public readonly record struct Result(string Feature, ErrorCode ErrorCode, string? ErrorMessage = null) : IWireValue<Result>
    {
        public static Result Read(ref WireReader wire, short version)
        {
            var result = new Result(wire.String(flexible: true), wire.ErrorCode(), wire.NullableString(flexible: true));
            wire.SkipTags();
            return result;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.String(Feature, flexible: true);
            wire.ErrorCode(ErrorCode);
            wire.NullableString(ErrorMessage, flexible: true);
            wire.NoTags();
        }
    }
}
