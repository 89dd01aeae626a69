namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes share groups and their members (KIP-932).</summary>
[KafkaRequest<ShareGroupDescribeResponse>(77, "1", Flexible = "0+")]
internal sealed partial record ShareGroupDescribeRequest(string[] GroupIds, bool IncludeAuthorizedOperations = false);

internal sealed partial record ShareGroupDescribeResponse(
    DescribedGroup<ShareGroupDescribeResponse.Member>[] Groups, [First] int ThrottleTimeMs = 0)
{
    public sealed record Member
    {
        public required string MemberId { get; init; }

        public string? RackId { get; init; }

        public int MemberEpoch { get; init; }

        public string ClientId { get; init; } = "";

        public string ClientHost { get; init; } = "";

        public string[] SubscribedTopicNames { get; init; } = [];

        [InStructure] public ConsumerGroupDescribeResponse.Topic[] Assignment { get; init; } = [];
    }
}
