namespace ActorBroker.Protocol.Kafka;

/// <summary>Keeps a member in its classic group, and informs the member of a rebalance.</summary>
[KafkaRequest<HeartbeatResponse>(12, "0-4", Flexible = "4+")]
internal sealed partial record HeartbeatRequest(
    string GroupId, int GenerationId, string MemberId, [Versions("3+")] string? GroupInstanceId = null);

internal sealed partial record HeartbeatResponse(ErrorCode ErrorCode, [First, Versions("1+")] int ThrottleTimeMs = 0);
