namespace ActorBroker.Protocol.Kafka;

/// <summary>A member joins a classic group (KIP-345, KIP-800, KIP-814). From v4 on, a new member first gets its id (KIP-394).</summary>
[KafkaRequest<JoinGroupResponse>(11, "0-9", Flexible = "6+")]
internal sealed partial record JoinGroupRequest
{
    public required string GroupId { get; init; }

    public int SessionTimeoutMs { get; init; }

    /// <summary>The timeout is -1 in v0, where the broker uses the session timeout.</summary>
    [Versions("1+")] public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>A new member sends an empty id.</summary>
    public string MemberId { get; init; } = "";

    [Versions("5+")] public string? GroupInstanceId { get; init; }

    public string ProtocolType { get; init; } = "";

    /// <summary>The assignment protocols of the member, in order of preference.</summary>
    public Protocol[] Protocols { get; init; } = [];

    [Versions("8+")] public string? Reason { get; init; }

    /// <param name="Metadata">The subscription, in the format of the group's protocol type.</param>
    public readonly record struct Protocol(string Name, byte[] Metadata);
}

internal sealed partial record JoinGroupResponse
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

    /// <summary>All members of the group. Only the group's leader gets them.</summary>
    public Member[] Members { get; init; } = [];

    public readonly record struct Member(string MemberId, [Versions("5+")] string? GroupInstanceId, byte[] Metadata);
}
