namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// ActForUser: key 1010, version 0, flexible. Only in ActorBroker, and only at the listener between brokers: all further requests of the
/// connection have the rights and quotas of another client. A broker's gateway sends it for a program that has logged in there.
/// </summary>
/// <param name="User">Null: the client is anonymous.</param>
/// <param name="Host">The client's address without the port.</param>
public sealed record ActForUserRequest(string? User, string Host) : IRequest<ActForUserRequest, ActForUserResponse>
{
    public static ApiKey Key => ApiKey.ActForUser;

    public static ActForUserRequest Read(ref WireReader wire, short version)
    {
        var request = new ActForUserRequest(wire.NullableString(flexible: true), wire.String(flexible: true));
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.NullableString(User, flexible: true);
        wire.String(Host, flexible: true);
        wire.NoTags();
    }
}

/// <summary>ActForUser: key 1010, version 0, flexible.</summary>
public sealed record ActForUserResponse(ErrorCode ErrorCode) : IWireValue<ActForUserResponse>
{
    public static ActForUserResponse Read(ref WireReader wire, short version)
    {
        var response = new ActForUserResponse(wire.ErrorCode());
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ErrorCode(ErrorCode);
        wire.NoTags();
    }
}
