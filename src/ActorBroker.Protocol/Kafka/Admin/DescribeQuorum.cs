namespace ActorBroker.Protocol.Kafka;

/// <summary>Describes the voters of the controller's journal (KIP-836, KIP-853).</summary>
[KafkaRequest<DescribeQuorumResponse>(55, "0-2", Flexible = "0+")]
internal sealed partial record DescribeQuorumRequest(DescribeQuorumRequest.Topic[] Topics)
{
    /// <summary>Partition 0 of this name stands for the controller's journal.</summary>
    public const string MetadataTopic = "__cluster_metadata";

    /// <summary>Returns the only request that the broker answers without an error.</summary>
    public static DescribeQuorumRequest OfMetadata() => new([new(MetadataTopic, [new(0)])]);

    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index);
}

internal sealed partial record DescribeQuorumResponse(
    ErrorCode ErrorCode,
    [Versions("2+")] string? ErrorMessage,
    DescribeQuorumResponse.Topic[] Topics,
    [Versions("2+")] DescribeQuorumResponse.Node[] Nodes)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    public sealed record Partition(
        int Index,
        ErrorCode ErrorCode,
        [Versions("2+")] string? ErrorMessage,
        BrokerId LeaderId,
        Epoch LeaderEpoch,
        Offset HighWatermark,
        Replica[] CurrentVoters,
        Replica[] Observers);

    /// <param name="LastFetchTimestamp">The time of the last fetch, or -1 if it is unknown.</param>
    /// <param name="LastCaughtUpTimestamp">The time is -1 if it is unknown. ActorBroker also sends -1 for a voter whose vote does not count
    /// now.</param>
    public readonly record struct Replica(
        BrokerId Id,
        [Versions("2+")] TopicId DirectoryId,
        Offset LogEndOffset,
        [Versions("1+")] long LastFetchTimestamp = -1,
        [Versions("1+")] long LastCaughtUpTimestamp = -1);

    public readonly record struct Node(BrokerId Id, VoterListener[] Listeners);
}
