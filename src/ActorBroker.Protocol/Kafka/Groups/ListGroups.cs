namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the groups that a broker coordinates (KIP-518, KIP-848).</summary>
[KafkaRequest<ListGroupsResponse>(16, "0-5", Flexible = "3+")]
internal sealed partial record ListGroupsRequest
{
    /// <summary>An empty filter selects groups in any state.</summary>
    [Versions("4+")] public string[] StatesFilter { get; init; } = [];

    /// <summary>An empty filter selects groups of any type.</summary>
    [Versions("5+")] public string[] TypesFilter { get; init; } = [];
}

internal sealed partial record ListGroupsResponse(
    ErrorCode ErrorCode, ListGroupsResponse.Group[] Groups, [First, Versions("1+")] int ThrottleTimeMs = 0)
{
    public readonly record struct Group(
        string GroupId,
        string ProtocolType,
        [Versions("4+")] string GroupState,
        [Versions("5+")] string GroupType);
}
