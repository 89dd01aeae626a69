namespace ActorBroker.Protocol.Kafka;

/// <summary>A member of a classic group asks for its assignment (KIP-345, KIP-559).</summary>
[KafkaRequest<SyncGroupResponse>(14, "0-5", Flexible = "4+")]
internal sealed partial record SyncGroupRequest
{
    public required string GroupId { get; init; }

    public int GenerationId { get; init; }

    public string MemberId { get; init; } = "";

    [Versions("3+")] public string? GroupInstanceId { get; init; }

    [Versions("5+")] public string? ProtocolType { get; init; }

    [Versions("5+")] public string? ProtocolName { get; init; }

    /// <summary>The assignment of each member; only the leader sends it.</summary>
    public MemberAssignment[] Assignments { get; init; } = [];

    public readonly record struct MemberAssignment(string MemberId, byte[] Assignment);
}

internal sealed partial record SyncGroupResponse
{
    [Versions("1+")] public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    [Versions("5+")] public string? ProtocolType { get; init; }

    [Versions("5+")] public string? ProtocolName { get; init; }

    public byte[] Assignment { get; init; } = [];
}
