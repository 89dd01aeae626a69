namespace ActorBroker.Protocol.Kafka;

/// <summary>A member joins a classic group (KIP-345, KIP-800, KIP-814). From v4 on, a new member first gets its id (KIP-394).</summary>
[KafkaRequest<JoinGroupResponse>(11, "0-9", Flexible = "6+")]
public sealed partial record JoinGroupRequest
{
    public required string GroupId { get; init; }

    public int SessionTimeoutMs { get; init; }

    /// <summary>-1 in v0, where the session timeout is used.</summary>
    [Versions("1+")] public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>Empty for a new member.</summary>
    public string MemberId { get; init; } = "";

    [Versions("5+")] public string? GroupInstanceId { get; init; }

    public string ProtocolType { get; init; } = "";

    /// <summary>The assignment protocols of the member, in order of preference.</summary>
    public Protocol[] Protocols { get; init; } = [];

    [Versions("8+")] public string? Reason { get; init; }

    /// <param name="Metadata">Opaque to the broker.</param>
    public readonly record struct Protocol(string Name, byte[] Metadata);
}

public sealed partial record JoinGroupResponse
{
    [Versions("2+")] public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public int GenerationId { get; init; } = -1;

    [Versions("7+")] public string? ProtocolType { get; init; }

    /// <summary>The chosen assignment protocol. Before v7 <c>null</c> is written as empty.</summary>
    [NullableVersions("7+")] public string? ProtocolName { get; init; }

    public string Leader { get; init; } = "";

    [Versions("9+")] public bool SkipAssignment { get; init; }

    public string MemberId { get; init; } = "";

    /// <summary>All members, for the leader only.</summary>
    public Member[] Members { get; init; } = [];

    public readonly record struct Member(string MemberId, [Versions("5+")] string? GroupInstanceId, byte[] Metadata);
}
