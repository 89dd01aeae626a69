namespace ActorBroker.Protocol.Kafka;

/// <summary>Creates topics. From v4 on, -1 partitions or replicas mean the broker's default (KIP-464).</summary>
[KafkaRequest<CreateTopicsResponse>(19, "2-7", Flexible = "5+")]
internal sealed partial record CreateTopicsRequest(CreateTopicsRequest.Topic[] Topics, int TimeoutMs = 60_000, bool ValidateOnly = false)
{
    public sealed record Topic
    {
        public required string Name { get; init; }

        /// <summary>With -1 the topic gets the default, or the number that its assignments give.</summary>
        public int NumPartitions { get; init; } = -1;

        /// <inheritdoc cref="NumPartitions"/>
        public short ReplicationFactor { get; init; } = -1;

        /// <summary>The brokers of each partition. If the list is empty, the controller selects them.</summary>
        public Assignment[] Assignments { get; init; } = [];

        public Config[] Configs { get; init; } = [];

        /// <summary>The kind that the topic's owner declares. Kafka ignores this field, and creates a plain topic.</summary>
        [Tag(10_000)] public TopicKind Kind { get; init; }

        /// <summary>The owner's name, for error messages.</summary>
        [Tag(10_001)] public string Owner { get; init; } = "";
    }

    public readonly record struct Assignment(int PartitionIndex, BrokerId[] BrokerIds);

    public readonly record struct Config(string Name, string? Value);
}

/// <summary>From v5 on, the response describes the new topics (KIP-525).</summary>
internal sealed partial record CreateTopicsResponse(CreateTopicsResponse.Topic[] Topics, [First] int ThrottleTimeMs = 0)
{
    public sealed record Topic
    {
        public required string Name { get; init; }

        [Versions("7+")] public TopicId TopicId { get; init; }

        public ErrorCode ErrorCode { get; init; }

        public string? ErrorMessage { get; init; }

        [Versions("5+")] public int NumPartitions { get; init; } = -1;

        [Versions("5+")] public short ReplicationFactor { get; init; } = -1;

        /// <summary>The topic's configs, or null if <see cref="TopicConfigErrorCode"/> has an error.</summary>
        [Versions("5+")] public Config[]? Configs { get; init; } = [];

        [Tag(0)] public ErrorCode TopicConfigErrorCode { get; init; }
    }

    public readonly record struct Config(string Name, string? Value, bool ReadOnly, ConfigSource ConfigSource, bool IsSensitive);
}
