namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the start offsets of share groups (KIP-932), and from v1 on their lag (KIP-1226).</summary>
[KafkaRequest<DescribeShareGroupOffsetsResponse>(90, "0-1", Flexible = "0+")]
internal sealed partial record DescribeShareGroupOffsetsRequest(DescribeShareGroupOffsetsRequest.Group[] Groups)
{
    /// <param name="Topics">Null means all partitions from which the group has read.</param>
    public readonly record struct Group(string GroupId, Topic[]? Topics);

    public readonly record struct Topic(string TopicName, int[] Partitions);
}

internal sealed partial record DescribeShareGroupOffsetsResponse(
    DescribeShareGroupOffsetsResponse.Group[] Groups, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Group(string GroupId, Topic[] Topics, ErrorCode ErrorCode, string? ErrorMessage);

    public readonly record struct Topic(string TopicName, TopicId TopicId, Partition[] Partitions);

    /// <param name="StartOffset">The first record that the group has not finished, or none if the group has not read from the
    /// partition.</param>
    /// <param name="Lag">The number of records that the group has not finished, or -1 if it is unknown.</param>
    public readonly record struct Partition(
        int PartitionIndex, Offset StartOffset, Epoch LeaderEpoch, ErrorCode ErrorCode, string? ErrorMessage,
        [Versions("1+"), Before("ErrorCode")] long Lag = -1);
}
