namespace ActorBroker.Protocol.Kafka;

/// <summary>AddRaftVoter: key 80, version 0, flexible (KIP-853). Version 1, which only Kafka's own controllers send, is not
/// supported.</summary>
/// <param name="ClusterId">Null: any cluster.</param>
public sealed record AddRaftVoterRequest(
    string? ClusterId, int TimeoutMs, BrokerId VoterId, TopicId VoterDirectoryId, VoterListener[] Listeners)
    : IRequest<AddRaftVoterRequest, RaftVoterResponse>
{
    public static ApiKey Key => ApiKey.AddRaftVoter;

    public static AddRaftVoterRequest Read(ref WireReader wire, short version)
    {
        var request = new AddRaftVoterRequest(
            wire.NullableString(flexible: true), wire.Int32(), wire.BrokerId(), wire.TopicId(),
            wire.Array<VoterListener>(flexible: true, version));
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.NullableString(ClusterId, flexible: true);
        wire.Int32(TimeoutMs);
        wire.BrokerId(VoterId);
        wire.TopicId(VoterDirectoryId);
        wire.Array(Listeners, flexible: true, version);
        wire.NoTags();
    }
}

/// <summary>RemoveRaftVoter: key 81, version 0, flexible (KIP-853).</summary>
/// <param name="ClusterId">Null: any cluster.</param>
/// <param name="VoterDirectoryId">None: any directory.</param>
public sealed record RemoveRaftVoterRequest(string? ClusterId, BrokerId VoterId, TopicId VoterDirectoryId)
    : IRequest<RemoveRaftVoterRequest, RaftVoterResponse>
{
    public static ApiKey Key => ApiKey.RemoveRaftVoter;

    public static RemoveRaftVoterRequest Read(ref WireReader wire, short version)
    {
        var request = new RemoveRaftVoterRequest(wire.NullableString(flexible: true), wire.BrokerId(), wire.TopicId());
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.NullableString(ClusterId, flexible: true);
        wire.BrokerId(VoterId);
        wire.TopicId(VoterDirectoryId);
        wire.NoTags();
    }
}

/// <summary>The response of AddRaftVoter and of RemoveRaftVoter.</summary>
public sealed record RaftVoterResponse(ErrorCode ErrorCode, string? ErrorMessage = null, int ThrottleTimeMs = 0)
    : IWireValue<RaftVoterResponse>
{
    public static RaftVoterResponse Read(ref WireReader wire, short version)
    {
        var throttle = wire.Int32();
        var response = new RaftVoterResponse(wire.ErrorCode(), wire.NullableString(flexible: true), throttle);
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

/// <summary>An address at which other voters reach a voter.</summary>
public readonly record struct VoterListener(string Name, string Host, ushort Port) : IWireValue<VoterListener>
{
    public static VoterListener Read(ref WireReader wire, short version)
    {
        var listener = new VoterListener(wire.String(flexible: true), wire.String(flexible: true), (ushort)wire.Int16());
        wire.SkipTags();
        return listener;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.String(Name, flexible: true);
        wire.String(Host, flexible: true);
        wire.Int16((short)Port);
        wire.NoTags();
    }
}
