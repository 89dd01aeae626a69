namespace ActorBroker.Protocol.Kafka;

/// <summary>AlterReplicaLogDirs: key 34, versions 1-2 (KIP-113). v2 is flexible. Sent to the broker that has the replicas.</summary>
public sealed record AlterReplicaLogDirsRequest(AlterReplicaLogDirsRequest.Dir[] Dirs)
    : IRequest<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>
{
    public static ApiKey Key => ApiKey.AlterReplicaLogDirs;

    public static AlterReplicaLogDirsRequest Read(ref WireReader wire, short version)
    {
        var request = new AlterReplicaLogDirsRequest(wire.Array<Dir>(flexible: version >= 2, version));
        if (version >= 2) wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.Array(Dirs, flexible: version >= 2, version);
        if (version >= 2) wire.NoTags();
    }

    public readonly record struct Dir(string Path, DescribeLogDirsRequest.Topic[] Topics) : IWireValue<Dir>
    {
        public static Dir Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var dir = new Dir(wire.String(flexible), wire.Array<DescribeLogDirsRequest.Topic>(flexible, version));
            if (flexible) wire.SkipTags();
            return dir;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.String(Path, flexible);
            wire.Array(Topics, flexible, version);
            if (flexible) wire.NoTags();
        }
    }
}

/// <summary>AlterReplicaLogDirs: key 34, versions 1-2. v2 is flexible.</summary>
public sealed record AlterReplicaLogDirsResponse(AlterReplicaLogDirsResponse.Topic[] Results, int ThrottleTimeMs = 0)
    : IWireValue<AlterReplicaLogDirsResponse>
{
    /// <summary>The response with an error code for each partition of the request.</summary>
    /// <param name="errorOf">Gets the partition and its directory.</param>
    public static AlterReplicaLogDirsResponse To(AlterReplicaLogDirsRequest request, Func<TopicPartition, string, ErrorCode> errorOf) =>
        new(
    [
        .. from dir in request.Dirs
           from topic in dir.Topics
           select new Topic(topic.Name, Array.ConvertAll(topic.Partitions, p => new Partition(p, errorOf(new(topic.Name, p), dir.Path)))),
    ]);

    public static AlterReplicaLogDirsResponse Read(ref WireReader wire, short version)
    {
        var throttle = wire.Int32();
        var response = new AlterReplicaLogDirsResponse(wire.Array<Topic>(flexible: version >= 2, version), throttle);
        if (version >= 2) wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ThrottleTime(ThrottleTimeMs);
        wire.Array(Results, flexible: version >= 2, version);
        if (version >= 2) wire.NoTags();
    }

    public readonly record struct Topic(string Name, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var topic = new Topic(wire.String(flexible), wire.Array<Partition>(flexible, version));
            if (flexible) wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.String(Name, flexible);
            wire.Array(Partitions, flexible, version);
            if (flexible) wire.NoTags();
        }
    }

    public readonly record struct Partition(int Index, ErrorCode ErrorCode) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var flexible = version >= 2;
            var partition = new Partition(wire.Int32(), wire.ErrorCode());
            if (flexible) wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 2;
            wire.Int32(Index);
            wire.ErrorCode(ErrorCode);
            if (flexible) wire.NoTags();
        }
    }
}
