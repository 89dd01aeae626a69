namespace ActorBroker.Protocol.Kafka;

/// <summary>Moves replicas between the data directories of the broker that receives the request (KIP-113).</summary>
[KafkaRequest<AlterReplicaLogDirsResponse>(34, "1-2", Flexible = "2+")]
internal sealed partial record AlterReplicaLogDirsRequest(AlterReplicaLogDirsRequest.Dir[] Dirs)
{
    public readonly record struct Dir(string Path, DescribeLogDirsRequest.Topic[] Topics);
}

internal sealed partial record AlterReplicaLogDirsResponse(AlterReplicaLogDirsResponse.Topic[] Results, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The response with an error code for each partition of the request.</summary>
    /// <param name="errorOf">Returns the error code for a partition and its directory.</param>
    public static AlterReplicaLogDirsResponse To(AlterReplicaLogDirsRequest request, Func<TopicPartition, string, ErrorCode> errorOf) =>
        new(
    [
        .. from dir in request.Dirs
           from topic in dir.Topics
           select new Topic(topic.Name, Array.ConvertAll(topic.Partitions, p => new Partition(p, errorOf(new(topic.Name, p), dir.Path)))),
    ]);

    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode);
}
