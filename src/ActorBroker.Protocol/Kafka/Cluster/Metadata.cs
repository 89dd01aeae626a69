namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks for the brokers, and for the partitions and leaders of topics. From v12 on, a client may name a topic by its
/// id.</summary>
[KafkaRequest<MetadataResponse>(3, "0-13", Flexible = "9+")]
internal sealed partial record MetadataRequest
{
    /// <summary>Null means all topics, and an empty list means none. In v0 an empty list means all topics, and is read as null.</summary>
    public Topic[]? Topics { get; init; }

    [Versions("4+")] public bool AllowAutoTopicCreation { get; init; } = true;

    [Versions("8-10")] public bool IncludeClusterAuthorizedOperations { get; init; }

    [Versions("8+")] public bool IncludeTopicAuthorizedOperations { get; init; }

    /// <summary>Requests the kinds of the topics. The broker sends these tagged fields only on request, so that other clients never
    /// have to skip them.</summary>
    [Tag(10_000)] public bool IncludeKinds { get; init; }

    internal MetadataRequest AfterRead(short version) => version == 0 && Topics is [] ? this with { Topics = null } : this;

    internal MetadataRequest BeforeWrite(short version) => version == 0 && Topics is null ? this with { Topics = [] } : this;

    /// <param name="Name">From v12 on the name is null if the client requests the topic by its id.</param>
    public readonly record struct Topic([NullableVersions("10+")] string? Name, [First, Versions("10+")] TopicId TopicId = default);
}

internal sealed partial record MetadataResponse
{
    [Versions("3+")] public int ThrottleTimeMs { get; init; }

    public Broker[] Brokers { get; init; } = [];

    [Versions("2+")] public string? ClusterId { get; init; }

    [Versions("1+")] public BrokerId ControllerId { get; init; } = BrokerId.None;

    public Topic[] Topics { get; init; } = [];

    [Versions("8-10")] public int ClusterAuthorizedOperations { get; init; } = AuthorizedOperations.NotRequested;

    [Versions("13+")] public ErrorCode ErrorCode { get; init; }

    public readonly record struct Broker(BrokerId NodeId, string Host, int Port, [Versions("1+")] string? Rack);

    public sealed record Topic
    {
        public ErrorCode ErrorCode { get; init; }

        /// <summary>From v12 on the name is null if the requested topic id is unknown.</summary>
        [NullableVersions("12+")] public string? Name { get; init; }

        [Versions("10+")] public TopicId TopicId { get; init; }

        [Versions("1+")] public bool IsInternal { get; init; }

        public Partition[] Partitions { get; init; } = [];

        [Versions("8+")] public int TopicAuthorizedOperations { get; init; } = AuthorizedOperations.NotRequested;

        [Tag(10_000)] public TopicKind Kind { get; init; }

        /// <summary>The name of a managed topic's owner, or empty if it is unknown.</summary>
        [Tag(10_001)] public string Owner { get; init; } = "";

        /// <summary>True for a plain topic that a metadata request has created.</summary>
        [Tag(10_002)] public bool IsAutoCreated { get; init; }

        /// <summary>If a mirror has copied the topic, its ID in the cluster where it was first created. Otherwise none.</summary>
        [Tag(10_003)] public TopicId OriginId { get; init; }

        /// <summary>Returns an ID that a topic shares with its mirrored copies, which have the same records at the same offsets.</summary>
        public TopicId FirstId() => OriginId.IsNone ? TopicId : OriginId;
    }

    public sealed record Partition
    {
        public ErrorCode ErrorCode { get; init; }

        public int Index { get; init; }

        public BrokerId LeaderId { get; init; } = BrokerId.None;

        [Versions("7+")] public Epoch LeaderEpoch { get; init; } = Epoch.None;

        public BrokerId[] ReplicaNodes { get; init; } = [];

        public BrokerId[] IsrNodes { get; init; } = [];

        [Versions("5+")] public BrokerId[] OfflineReplicas { get; init; } = [];
    }
}

/// <summary>Bit fields of the operations that a client may do with a topic, group or cluster (KIP-430).</summary>
internal static class AuthorizedOperations
{
    /// <summary>The client did not request the field.</summary>
    public const int NotRequested = int.MinValue;

    /// <summary>The bits of Read, Write, Create, Delete, Alter, Describe, DescribeConfigs and AlterConfigs.</summary>
    public const int AllOfTopic = 1 << 3 | 1 << 4 | 1 << 5 | 1 << 6 | 1 << 7 | 1 << 8 | 1 << 10 | 1 << 11;

    /// <summary>The bits of Read, Delete and Describe.</summary>
    public const int AllOfGroup = 1 << 3 | 1 << 6 | 1 << 8;

    /// <summary>The bits of Create, Alter, Describe, ClusterAction, DescribeConfigs, AlterConfigs and IdempotentWrite.</summary>
    public const int AllOfCluster = 1 << 5 | 1 << 7 | 1 << 8 | 1 << 9 | 1 << 10 | 1 << 11 | 1 << 12;
}
