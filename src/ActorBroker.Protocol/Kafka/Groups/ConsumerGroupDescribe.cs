namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes groups of the consumer protocol (KIP-848, KIP-1099).</summary>
[KafkaRequest<ConsumerGroupDescribeResponse>(69, "0-1", Flexible = "0+")]
internal sealed partial record ConsumerGroupDescribeRequest(string[] GroupIds, bool IncludeAuthorizedOperations = false);

internal sealed partial record ConsumerGroupDescribeResponse(
    DescribedGroup<ConsumerGroupDescribeResponse.Member>[] Groups, [First] int ThrottleTimeMs = 0)
{
    public sealed record Member
    {
        public required string MemberId { get; init; }

        public string? InstanceId { get; init; }

        public string? RackId { get; init; }

        public int MemberEpoch { get; init; }

        public string ClientId { get; init; } = "";

        public string ClientHost { get; init; } = "";

        public string[] SubscribedTopicNames { get; init; } = [];

        public string? SubscribedTopicRegex { get; init; }

        /// <summary>The partitions that the member has.</summary>
        [InStructure] public Topic[] Assignment { get; init; } = [];

        /// <summary>The partitions that the member will have when the rebalance has ended.</summary>
        [InStructure] public Topic[] TargetAssignment { get; init; } = [];

        [Versions("1+")] public ConsumerMemberType MemberType { get; init; } = ConsumerMemberType.Unknown;
    }

    public readonly record struct Topic(TopicId TopicId, string TopicName, int[] Partitions);
}

/// <summary>The protocol by which a member belongs to a group of the consumer protocol.</summary>
internal enum ConsumerMemberType : sbyte
{
    /// <summary>The response has version 0.</summary>
    Unknown = -1,

    /// <summary>The member uses JoinGroup and SyncGroup.</summary>
    Classic = 0,

    /// <summary>The member uses ConsumerGroupHeartbeat.</summary>
    Consumer = 1,
}
