namespace ActorBroker.Protocol.Kafka;

/// <summary>A producer appends batches by this request. From v12 on, it also adds their partitions to its transaction (KIP-890).</summary>
/// <remarks>Clients and tests use this type. The broker uses <see cref="ProduceRequestReader"/>, which does not allocate. As in Kafka 4,
/// ApiVersions lists the unsupported versions 0-2: to a broker with a higher minimum, librdkafka before 2.11.1 silently sends uncompressed
/// batches (KAFKA-18659).</remarks>
[KafkaRequest<ProduceResponse>(0, "3-13", Flexible = "9+", AdvertisedMin = 0)]
internal sealed partial record ProduceRequest
{
    private const uint AsOwnerTag = 10_000;

    public string? TransactionalId { get; init; }

    /// <summary>The broker responds never (0), after the leader's append (1), or after the append of all in-sync replicas (-1).</summary>
    public short Acks { get; init; }

    public int TimeoutMs { get; init; }

    public Topic[] TopicData { get; init; } = [];

    /// <summary>The client acts as the owner of the managed topics in this request. The broker trusts this claim, because topic kinds
    /// only prevent accidents. Kafka ignores this tagged field.</summary>
    [Tag(AsOwnerTag)] public bool AsOwner { get; init; }

    public static ProduceRequest Read(ref WireReader wire, short version)
    {
        var flexible = version >= 9;
        var request = new ProduceRequest
        {
            TransactionalId = wire.NullableString(flexible),
            Acks = wire.Int16(),
            TimeoutMs = wire.Int32(),
            TopicData = wire.Array<Topic>(flexible, version),
        };
        return flexible && ReadAsOwner(ref wire) ? request with { AsOwner = true } : request;
    }

    /// <summary>Reads the tagged fields at the end of a request.</summary>
    public static bool ReadAsOwner(ref WireReader wire)
    {
        var asOwner = false;
        var tags = wire.Tags();
        while (wire.Next(ref tags))
            if (tags.Number == AsOwnerTag) asOwner = wire.Boolean();
        return asOwner;
    }

    public void Write(WireWriter wire, short version)
    {
        var flexible = version >= 9;
        wire.NullableString(TransactionalId, flexible);
        wire.Int16(Acks);
        wire.Int32(TimeoutMs);
        wire.Array(TopicData, flexible, version);
        if (!flexible) return;
        wire.TagCount(AsOwner ? 1 : 0);
        if (!AsOwner) return;
        var start = wire.BeginTag(AsOwnerTag);
        wire.Boolean(true);
        wire.EndTag(start);
    }

    /// <param name="Name">The name is empty from v13 on, where the topic has its id instead.</param>
    public readonly record struct Topic(string Name, TopicId TopicId, Partition[] PartitionData) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var (name, id, partitions) = TopicCodec.Read<Partition>(ref wire, version, flexible: version >= 9);
            return new(name, id, partitions);
        }

        public void Write(WireWriter wire, short version) =>
            TopicCodec.Write(wire, version, flexible: version >= 9, Name, TopicId, PartitionData);
    }

    /// <param name="Records">The record batches, which are valid as long as the frame.</param>
    public readonly record struct Partition(int Index, ReadOnlyMemory<byte>? Records) : IWireValue<Partition>
    {
        public static Partition Read(ref WireReader wire, short version)
        {
            var flexible = version >= 9;
            var partition = new Partition(Index: wire.Int32(), Records: wire.Memory(flexible));
            if (flexible) wire.SkipTags();
            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 9;
            wire.Int32(Index);
            wire.NullableBytes(Records, flexible);
            if (flexible) wire.NoTags();
        }
    }
}

/// <summary>The offset or the error of each batch (KIP-467, KIP-951). The broker uses <see cref="ProduceResponseWriter"/>.</summary>
internal sealed partial record ProduceResponse
{
    public Topic[] Responses { get; init; } = [];

    public int ThrottleTimeMs { get; init; }

    /// <summary>The addresses of the brokers in <see cref="Partition.CurrentLeader"/>, from v10 on.</summary>
    public NodeEndpoint[] NodeEndpoints { get; init; } = [];

    public static ProduceResponse Read(ref WireReader wire, short version)
    {
        var flexible = version >= 9;
        var responses = wire.Array<Topic>(flexible, version);
        var throttle = wire.Int32();
        NodeEndpoint[] endpoints = [];
        if (flexible)
        {
            var tags = wire.Tags();
            while (wire.Next(ref tags))
                if (tags.Number == 0 && version >= 10) endpoints = wire.Array<NodeEndpoint>(flexible, version);
        }

        return new ProduceResponse { Responses = responses, ThrottleTimeMs = throttle, NodeEndpoints = endpoints };
    }

    public void Write(WireWriter wire, short version)
    {
        var writer = new ProduceResponseWriter(wire, version);
        writer.Begin(Responses.Length);
        foreach (var topic in Responses)
        {
            writer.Topic(topic.Name, topic.TopicId, topic.PartitionResponses.Length);
            foreach (var partition in topic.PartitionResponses) writer.Partition(partition);
            writer.EndTopic();
        }

        writer.End(ThrottleTimeMs, NodeEndpoints);
    }

    public readonly record struct Topic(string Name, TopicId TopicId, Partition[] PartitionResponses) : IWireValue<Topic>
    {
        public static Topic Read(ref WireReader wire, short version)
        {
            var (name, id, partitions) = TopicCodec.Read<Partition>(ref wire, version, flexible: version >= 9);
            return new(name, id, partitions);
        }

        public void Write(WireWriter wire, short version)
        {
            var writer = new ProduceResponseWriter(wire, version);
            writer.Topic(Name, TopicId, PartitionResponses.Length);
            foreach (var partition in PartitionResponses) writer.Partition(partition);
            writer.EndTopic();
        }
    }

    public readonly record struct Partition() : IWireValue<Partition>
    {
        public int Index { get; init; }

        public ErrorCode ErrorCode { get; init; }

        public Offset BaseOffset { get; init; } = Offset.None;

        /// <summary>The broker's time if the topic has LogAppendTime; otherwise -1.</summary>
        public long LogAppendTimeMs { get; init; } = -1;

        public Offset LogStartOffset { get; init; } = Offset.None;

        public RecordError[] RecordErrors { get; init; } = [];

        public string? ErrorMessage { get; init; }

        public LeaderIdAndEpoch? CurrentLeader { get; init; }

        public static Partition Read(ref WireReader wire, short version)
        {
            var flexible = version >= 9;
            var partition = new Partition
            {
                Index = wire.Int32(),
                ErrorCode = wire.ErrorCode(),
                BaseOffset = wire.Offset(),
                LogAppendTimeMs = wire.Int64(),
                LogStartOffset = version >= 5 ? wire.Offset() : Offset.None,
                RecordErrors = version >= 8 ? wire.Array<RecordError>(flexible, version) : [],
                ErrorMessage = version >= 8 ? wire.NullableString(flexible) : null,
            };
            if (!flexible) return partition;

            var tags = wire.Tags();
            while (wire.Next(ref tags))
            {
                if (tags.Number == 0 && version >= 10)
                    partition = partition with { CurrentLeader = LeaderIdAndEpoch.Read(ref wire, version) };
            }

            return partition;
        }

        public void Write(WireWriter wire, short version)
        {
            var flexible = version >= 9;
            wire.Int32(Index);
            wire.ErrorCode(ErrorCode);
            wire.Offset(BaseOffset);
            wire.Int64(LogAppendTimeMs);
            if (version >= 5) wire.Offset(LogStartOffset);
            if (version >= 8) wire.Array(RecordErrors, flexible, version);
            if (version >= 8) wire.NullableString(ErrorMessage, flexible);
            if (!flexible) return;

            if (version >= 10 && CurrentLeader is { } leader)
            {
                wire.TagCount(1);
                wire.Tag(0, leader, version);
            }
            else
            {
                wire.NoTags();
            }
        }
    }

    [KafkaStructure(Flexible = "9+")]
    public readonly partial record struct RecordError(int BatchIndex, string? BatchIndexErrorMessage);
}
