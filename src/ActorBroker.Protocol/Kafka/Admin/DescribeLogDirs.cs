namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the data directories of a broker, with the sizes of their replicas and disks (KIP-113, KIP-827).</summary>
/// <param name="Topics">The partitions to describe, or null for all partitions.</param>
[KafkaRequest<DescribeLogDirsResponse>(35, "1-4", Flexible = "2+")]
internal sealed partial record DescribeLogDirsRequest(DescribeLogDirsRequest.Topic[]? Topics)
{
    public readonly record struct Topic(string Name, int[] Partitions);
}

internal sealed partial record DescribeLogDirsResponse(
    DescribeLogDirsResponse.Result[] Results,
    [Before(nameof(Results)), Versions("3+")] ErrorCode ErrorCode = ErrorCode.None,
    [First] int ThrottleTimeMs = 0)
{
    /// <summary>The topics of which delayed records wait. Kafka has no such field, and its clients skip it.</summary>
    [Tag(10_000)] public WaitingTopic[] Waiting { get; init; } = [];

    /// <summary>The number of a topic's delayed records that wait on this broker. This structure has no tagged fields.</summary>
    public readonly record struct WaitingTopic(string Name, long Records)
    {
        public static WaitingTopic Read(ref WireReader wire, short version) => new(wire.String(flexible: true), wire.Int64());

        public void Write(WireWriter wire, short version)
        {
            wire.String(Name, flexible: true);
            wire.Int64(Records);
        }
    }

    /// <summary>One data directory.</summary>
    /// <param name="ErrorCode">The error is <see cref="ErrorCode.KafkaStorageError"/> if the directory has failed.</param>
    /// <param name="TotalBytes">The size of the disk, or -1 if it is unknown.</param>
    /// <param name="UsableBytes">The free space on the disk, or -1 if it is unknown.</param>
    public readonly record struct Result(
        ErrorCode ErrorCode,
        string LogDir,
        Topic[] Topics,
        [Versions("4+")] long TotalBytes = -1,
        [Versions("4+")] long UsableBytes = -1);

    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="PartitionSize">The bytes of all segments.</param>
    /// <param name="OffsetLag">The number of records that a log still lacks while it is being moved to this directory.</param>
    public readonly record struct Partition(int PartitionIndex, long PartitionSize, long OffsetLag, bool IsFutureKey);
}
