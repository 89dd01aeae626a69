namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes groups and their members. From v6 on, an unknown group has the error GroupIdNotFound (KIP-1043).</summary>
[KafkaRequest<DescribeGroupsResponse>(15, "0-6", Flexible = "5+")]
internal sealed partial record DescribeGroupsRequest(string[] Groups, [Versions("3+")] bool IncludeAuthorizedOperations = false);

internal sealed partial record DescribeGroupsResponse(DescribeGroupsResponse.Group[] Groups, [First, Versions("1+")] int ThrottleTimeMs = 0)
{
    public sealed record Group
    {
        public ErrorCode ErrorCode { get; init; }

        [Versions("6+")] public string? ErrorMessage { get; init; }

        public required string GroupId { get; init; }

        /// <summary>Kafka's name for the state, such as <c>Stable</c> or <c>Empty</c>. It is empty after an error.</summary>
        public string GroupState { get; init; } = "";

        public string ProtocolType { get; init; } = "";

        /// <summary>The name of the chosen assignment protocol.</summary>
        public string ProtocolData { get; init; } = "";

        public Member[] Members { get; init; } = [];

        [Versions("3+")] public int AuthorizedOperations { get; init; } = Kafka.AuthorizedOperations.NotRequested;
    }

    public sealed record Member
    {
        public required string MemberId { get; init; }

        [Versions("4+")] public string? GroupInstanceId { get; init; }

        public string ClientId { get; init; } = "";

        public string ClientHost { get; init; } = "";

        public byte[] MemberMetadata { get; init; } = [];

        public byte[] MemberAssignment { get; init; } = [];
    }
}
