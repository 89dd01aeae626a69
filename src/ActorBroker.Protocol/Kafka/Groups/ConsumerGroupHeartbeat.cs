namespace ActorBroker.Protocol.Kafka;

/// <summary>A member joins, changes its subscription, acknowledges revoked partitions and leaves by this request (KIP-848). From v1 on,
/// the member chooses its own id (KIP-1082).</summary>
/// <remarks>A null field has not changed since the member's last heartbeat.</remarks>
[KafkaRequest<GroupHeartbeatResponse>(68, "0-1", Flexible = "0+")]
internal sealed partial record ConsumerGroupHeartbeatRequest
{
    public required string GroupId { get; init; }

    /// <summary>In v0 a new member sends an empty id.</summary>
    public string MemberId { get; init; } = "";

    /// <summary>With 0 the member joins, and with -1 it leaves. With -2 a static member leaves and will return.</summary>
    public int MemberEpoch { get; init; }

    public string? InstanceId { get; init; }

    public string? RackId { get; init; }

    /// <summary>The time in which the member must revoke partitions, or -1 if it has not changed.</summary>
    public int RebalanceTimeoutMs { get; init; } = -1;

    public string[]? SubscribedTopicNames { get; init; }

    /// <summary>An expression for whole topic names, in the syntax of RE2.</summary>
    [Versions("1+")] public string? SubscribedTopicRegex { get; init; }

    public string? ServerAssignor { get; init; }

    /// <summary>The partitions that the member has.</summary>
    public TopicIdPartitions[]? TopicPartitions { get; init; }
}

/// <summary>The response of ConsumerGroupHeartbeat and of ShareGroupHeartbeat.</summary>
[KafkaStructure(Flexible = "0+")]
internal sealed partial record GroupHeartbeatResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    /// <summary>The id is null after an error.</summary>
    public string? MemberId { get; init; }

    public int MemberEpoch { get; init; }

    public int HeartbeatIntervalMs { get; init; }

    /// <summary>All partitions that the member may use now, or null if they have not changed.</summary>
    [InStructure] public TopicIdPartitions[]? Assignment { get; init; }
}

/// <summary>Partitions of one topic in the heartbeats of groups.</summary>
internal readonly record struct TopicIdPartitions(TopicId TopicId, int[] Partitions);
