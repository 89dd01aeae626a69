namespace ActorBroker.Protocol.Kafka;

/// <summary>UnregisterBroker: key 64, version 0, flexible. Removes a broker that is gone for good from the cluster's metadata.</summary>
public sealed record UnregisterBrokerRequest(BrokerId BrokerId) : IRequest<UnregisterBrokerRequest, UnregisterBrokerResponse>
{
    public static ApiKey Key => ApiKey.UnregisterBroker;

    public static UnregisterBrokerRequest Read(ref WireReader wire, short version)
    {
        var request = new UnregisterBrokerRequest(wire.BrokerId());
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.BrokerId(BrokerId);
        wire.NoTags();
    }
}

/// <summary>UnregisterBroker: key 64, version 0, flexible.</summary>
public sealed record UnregisterBrokerResponse(ErrorCode ErrorCode, string? ErrorMessage = null, int ThrottleTimeMs = 0)
    : IWireValue<UnregisterBrokerResponse>
{
    public static UnregisterBrokerResponse Read(ref WireReader wire, short version)
    {
        var throttle = wire.Int32();
        var response = new UnregisterBrokerResponse(wire.ErrorCode(), wire.NullableString(flexible: true), throttle);
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ThrottleTime(ThrottleTimeMs);
        wire.ErrorCode(ErrorCode);
        wire.NullableString(ErrorMessage, flexible: true);
        wire.NoTags();
    }
}
