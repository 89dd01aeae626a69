namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes topics and their partitions, in pages (KIP-966).</summary>
/// <param name="Topics">The names in ascending order. An empty list means all topics.</param>
/// <param name="Cursor">The start of the page, or null for the first page.</param>
[KafkaRequest<DescribeTopicPartitionsResponse>(75, "0", Flexible = "0+")]
internal sealed partial record DescribeTopicPartitionsRequest(
    [Codec(typeof(DescribeTopicPartitionsRequest.TopicName))] string[] Topics,
    int ResponsePartitionLimit = 2000,
    DescribeTopicPartitionsCursor? Cursor = null)
{
    /// <summary>On the wire each name is the only field of a structure.</summary>
    internal static class TopicName
    {
        public static string Read(ref WireReader wire) => wire.SkipTagsAfter(wire.String(flexible: true));

        public static void Write(WireWriter wire, string name)
        {
            wire.String(name, flexible: true);
            wire.NoTags();
        }
    }
}

/// <summary>The first topic and partition of a page of DescribeTopicPartitions.</summary>
internal readonly record struct DescribeTopicPartitionsCursor(string TopicName, int PartitionIndex);

internal sealed partial record DescribeTopicPartitionsResponse(
    DescribeTopicPartitionsResponse.Topic[] Topics, DescribeTopicPartitionsCursor? NextCursor = null, [First] int ThrottleTimeMs = 0)
{
    public sealed record Topic
    {
        public ErrorCode ErrorCode { get; init; }

        public string? Name { get; init; }

        public TopicId TopicId { get; init; }

        public bool IsInternal { get; init; }

        public Partition[] Partitions { get; init; } = [];

        public int TopicAuthorizedOperations { get; init; } = AuthorizedOperations.NotRequested;
    }

    public sealed record Partition
    {
        public ErrorCode ErrorCode { get; init; }

        public int Index { get; init; }

        public BrokerId LeaderId { get; init; } = BrokerId.None;

        public Epoch LeaderEpoch { get; init; } = Epoch.None;

        public BrokerId[] ReplicaNodes { get; init; } = [];

        public BrokerId[] IsrNodes { get; init; } = [];

        /// <summary>The replicas that may become leader although they are not in sync, or null if the broker does not support
        /// them.</summary>
        public BrokerId[]? EligibleLeaderReplicas { get; init; }

        public BrokerId[]? LastKnownElr { get; init; }

        public BrokerId[] OfflineReplicas { get; init; } = [];
    }
}
