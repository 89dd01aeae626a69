namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes groups without members, and their offsets.</summary>
[KafkaRequest<DeleteGroupsResponse>(42, "0-2", Flexible = "2+")]
internal sealed partial record DeleteGroupsRequest(string[] GroupsNames);

internal sealed partial record DeleteGroupsResponse(DeleteGroupsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Result(string GroupId, ErrorCode ErrorCode);
}
