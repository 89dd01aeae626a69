namespace ActorBroker.Protocol.Kafka;

/// <summary>The records of each partition, with its offsets or its error. From v16 on, the response has the addresses of new leaders
/// (KIP-951).</summary>
/// <remarks>Clients and tests use this type. The broker uses <see cref="FetchResponseWriter"/>, which does not copy the records.</remarks>
internal sealed partial record FetchResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    /// <summary>The id is 0 if the fetch has no session.</summary>
    public int SessionId { get; init; }

    public Topic[] Responses { get; init; } = [];

    /// <summary>The addresses of the brokers in <see cref="Partition.CurrentLeader"/>, from v16 on.</summary>
    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public static FetchResponse Read(ref WireReader wire, short version)
    {
        var flexible = version >= 12;
        var response = new FetchResponse
        {
            ThrottleTimeMs = wire.Int32(),
            ErrorCode = version >= 7 ? wire.ErrorCode() : ErrorCode.None,
            SessionId = version >= 7 ? wire.Int32() : 0,
            Responses = wire.Array<Topic>(flexible, version),
        };
        if (!flexible) return response;

        var tags = wire.Tags();
        while (wire.Next(ref tags))
        {
            if (tags.Number == 0 && version >= 16)
                response = response with { NodeEndpoints = wire.Array<NodeEndpoint>(flexible, version) };
        }

        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        var writer = new FetchResponseWriter(wire, version);
        writer.Begin(ThrottleTimeMs, ErrorCode, SessionId, Responses.Length);
        foreach (var topic in Responses) topic.Write(wire, version);
        writer.End(NodeEndpoints);
    }

    /// <param name="Name">The name is empty from v13 on, where the topic has its id instead.</param>
    public readonly record struct Topic(string Name, TopicId TopicId, Partition[] Partitions) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var (name, id, partitions) = TopicCodec.Read<Partition>(ref wire, version, flexible: version >= 12);
            return new(name, id, partitions);
        }

        public void Write(WireWriter wire, short version)
        {
            var writer = new FetchResponseWriter(wire, version);
            writer.Topic(Name, TopicId, Partitions.Length);
            foreach (var partition in Partitions) partition.Write(wire, version);
            writer.EndTopic();
        }
    }

    /// <param name="Head">All fields except the records.</param>
    /// <param name="Records">The bytes are valid as long as the frame. Null is read as empty.</param>
    public readonly record struct Partition(PartitionHead Head, ReadOnlyMemory<byte> Records) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var flexible = version >= 12;
            var head = PartitionHead.Read(ref wire, version);
            var records = wire.Memory(flexible) ?? default;
            return new Partition(flexible ? head.WithTags(ref wire, version) : head, records);
        }

        public void Write(WireWriter wire, short version)
        {
            var writer = new FetchResponseWriter(wire, version);
            writer.Partition(Head, Records.Length);
            wire.Raw(Records.Span);
            writer.EndPartition(Head);
        }
    }

    /// <summary>The fields of a partition except its records.</summary>
    public readonly record struct PartitionHead()
    {
        public int Index { get; init; }

        public ErrorCode ErrorCode { get; init; }

        public Offset HighWatermark { get; init; } = Offset.None;

        public Offset LastStableOffset { get; init; } = Offset.None;

        public Offset LogStartOffset { get; init; } = Offset.None;

        /// <summary>The list is null with <see cref="IsolationLevel.ReadUncommitted"/>.</summary>
        public AbortedTransaction[]? AbortedTransactions { get; init; }

        public BrokerId PreferredReadReplica { get; init; } = BrokerId.None;

        /// <summary>The point at which the follower's log diverges from the leader's (v12).</summary>
        public EpochEndOffset? DivergingEpoch { get; init; }

        /// <summary>The present leader, with the errors NotLeaderOrFollower and FencedLeaderEpoch (v12).</summary>
        public LeaderIdAndEpoch? CurrentLeader { get; init; }

        /// <summary>The snapshot that a follower must fetch first (v12).</summary>
        public SnapshotId? SnapshotId { get; init; }

        /// <summary>The leader sends these offsets only to followers. Kafka does not have this field.</summary>
        public CompactionBounds Compaction { get; init; }

        internal static PartitionHead Read(ref WireReader wire, short version)
        {
            return new PartitionHead
            {
                Index = wire.Int32(),
                ErrorCode = wire.ErrorCode(),
                HighWatermark = wire.Offset(),
                LastStableOffset = wire.Offset(),
                LogStartOffset = version >= 5 ? wire.Offset() : Offset.None,
                AbortedTransactions = wire.NullableArray<AbortedTransaction>(flexible: version >= 12, version),
                PreferredReadReplica = version >= 11 ? wire.BrokerId() : BrokerId.None,
            };
        }

        internal PartitionHead WithTags(ref WireReader wire, short version)
        {
            var head = this;
            var tags = wire.Tags();
            while (wire.Next(ref tags))
            {
                head = tags.Number switch
                {
                    0 => head with { DivergingEpoch = EpochEndOffset.Read(ref wire, version) },
                    1 => head with { CurrentLeader = LeaderIdAndEpoch.Read(ref wire, version) },
                    2 => head with { SnapshotId = FetchResponse.SnapshotId.Read(ref wire, version) },
                    FetchRequest.CompactionTag => head with { Compaction = CompactionBounds.Read(ref wire, version) },
                    _ => head,
                };
            }

            return head;
        }
    }

    [KafkaStructure(Flexible = "12+")]
    public readonly partial record struct AbortedTransaction(long ProducerId, Offset FirstOffset);

    [KafkaStructure(Flexible = "0+")]
    public readonly partial record struct EpochEndOffset(Epoch Epoch, Offset EndOffset);

    [KafkaStructure(Flexible = "0+")]
    public readonly partial record struct SnapshotId(Offset EndOffset, Epoch Epoch);
}

/// <summary>The offsets with which a leader coordinates the removal of tombstones and transaction markers. Both are 0 in a log that was
/// never compacted.</summary>
/// <param name="RemovableBelow">All replicas have compacted the records below this offset. It moves back when a replica is added.</param>
/// <param name="RemovedBelow">The leader's log may lack tombstones and markers below this offset.</param>
[KafkaStructure(Flexible = "0+")]
internal readonly partial record struct CompactionBounds(Offset RemovableBelow, Offset RemovedBelow);
