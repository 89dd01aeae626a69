namespace ActorBroker.Protocol.Kafka;

/// <summary>A member of a share group joins, changes its subscription and leaves by this request (KIP-932).</summary>
/// <remarks>A null field has not changed since the member's last heartbeat.</remarks>
[KafkaRequest<GroupHeartbeatResponse>(76, "1", Flexible = "0+")]
internal sealed partial record ShareGroupHeartbeatRequest
{
    public required string GroupId { get; init; }

    /// <summary>The client chooses its id.</summary>
    public string MemberId { get; init; } = "";

    /// <summary>With 0 the member joins, and with -1 it leaves.</summary>
    public int MemberEpoch { get; init; }

    public string? RackId { get; init; }

    public string[]? SubscribedTopicNames { get; init; }
}
