namespace ActorBroker.Protocol.Kafka;

/// <summary>DescribeQuorum: key 55, versions 0-2, flexible. The versions differ only in the response.</summary>
public sealed record DescribeQuorumRequest(DescribeQuorumRequest.Topic[] Topics) : IRequest<DescribeQuorumRequest, DescribeQuorumResponse>
{
    /// <summary>Partition 0 of this name stands for the controller's journal.</summary>
    public const string MetadataTopic = "__cluster_metadata";

    public static ApiKey Key => ApiKey.DescribeQuorum;

    /// <summary>The only request that has an answer.</summary>
    public static DescribeQuorumRequest OfMetadata() => new([new(MetadataTopic, [new(0)])]);

    public static DescribeQuorumRequest Read(ref WireReader wire, short version)
    {
        var request = new DescribeQuorumRequest(wire.Array<Topic>(flexible: true, version));
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.Array(Topics, flexible: true, version);
        wire.NoTags();
    }

    public readonly record struct Topic(string Name, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var topic = new Topic(wire.String(flexible: true), wire.Array<Partition>(flexible: true, version));
            wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.String(Name, flexible: true);
            wire.Array(Partitions, flexible: true, version);
            wire.NoTags();
        }
    }

    public readonly record struct Partition(int Index) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition(wire.Int32());
            wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(Index);
            wire.NoTags();
        }
    }
}

/// <summary>DescribeQuorum: key 55, versions 0-2, flexible. v1 adds the times (KIP-836); v2 the error messages, directories and nodes
/// (KIP-853).</summary>
public sealed record DescribeQuorumResponse(
    ErrorCode ErrorCode, string? ErrorMessage, DescribeQuorumResponse.Topic[] Topics, DescribeQuorumResponse.Node[] Nodes)
    : IWireValue<DescribeQuorumResponse>
{
    public static DescribeQuorumResponse Read(ref WireReader wire, short version)
    {
        var response = new DescribeQuorumResponse(
            wire.ErrorCode(), version >= 2 ? wire.NullableString(flexible: true) : null, wire.Array<Topic>(flexible: true, version),
            version >= 2 ? wire.Array<Node>(flexible: true, version) : []);
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ErrorCode(ErrorCode);
        if (version >= 2) wire.NullableString(ErrorMessage, flexible: true);
        wire.Array(Topics, flexible: true, version);
        if (version >= 2) wire.Array(Nodes, flexible: true, version);
        wire.NoTags();
    }

    public readonly record struct Topic(string Name, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var topic = new Topic(wire.String(flexible: true), wire.Array<Partition>(flexible: true, version));
            wire.SkipTags();
            return topic;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.String(Name, flexible: true);
            wire.Array(Partitions, flexible: true, version);
            wire.NoTags();
        }
    }

    public sealed record Partition(
        int Index, ErrorCode ErrorCode, string? ErrorMessage, BrokerId LeaderId, Epoch LeaderEpoch, Offset HighWatermark,
        Replica[] CurrentVoters, Replica[] Observers) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var partition = new Partition(
                wire.Int32(), wire.ErrorCode(), version >= 2 ? wire.NullableString(flexible: true) : null, wire.BrokerId(), wire.Epoch(),
                wire.Offset(), wire.Array<Replica>(flexible: true, version), wire.Array<Replica>(flexible: true, version));
            wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.Int32(Index);
            wire.ErrorCode(ErrorCode);
            if (version >= 2) wire.NullableString(ErrorMessage, flexible: true);
            wire.BrokerId(LeaderId);
            wire.Epoch(LeaderEpoch);
            wire.Offset(HighWatermark);
            wire.Array(CurrentVoters, flexible: true, version);
            wire.Array(Observers, flexible: true, version);
            wire.NoTags();
        }
    }

    /// <param name="LastFetchTimestamp">-1: not known.</param>
    /// <param name="LastCaughtUpTimestamp">-1: not known. ActorBroker gives -1 for a voter whose vote does not count now.</param>
    public readonly record struct Replica(
        BrokerId Id, TopicId DirectoryId, Offset LogEndOffset, long LastFetchTimestamp = -1, long LastCaughtUpTimestamp = -1)
        : IWireValue<Replica>
    {
        public static Replica Read(ref WireReader wire, short version)
        {
            var replica = new Replica(
                wire.BrokerId(), version >= 2 ? wire.TopicId() : TopicId.None, wire.Offset(), version >= 1 ? wire.Int64() : -1,
                version >= 1 ? wire.Int64() : -1);
            wire.SkipTags();
            return replica;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.BrokerId(Id);
            if (version >= 2) wire.TopicId(DirectoryId);
            wire.Offset(LogEndOffset);
            if (version >= 1) wire.Int64(LastFetchTimestamp);
            if (version >= 1) wire.Int64(LastCaughtUpTimestamp);
            wire.NoTags();
        }
    }

    public readonly record struct Node(BrokerId Id, VoterListener[] Listeners) : IWireValue<Node>
    {
        public static Node Read(ref WireReader wire, short version)
        {
            var node = new Node(wire.BrokerId(), wire.Array<VoterListener>(flexible: true, version));
            wire.SkipTags();
            return node;
        }

        public void Write(WireWriter wire, short version)
        {
            wire.BrokerId(Id);
            wire.Array(Listeners, flexible: true, version);
            wire.NoTags();
        }
    }
}
