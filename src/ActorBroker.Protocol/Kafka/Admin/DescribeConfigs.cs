namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the configs of topics, brokers and groups (KIP-133, KIP-569).</summary>
[KafkaRequest<DescribeConfigsResponse>(32, "1-4", Flexible = "4+")]
internal sealed partial record DescribeConfigsRequest(
    DescribeConfigsRequest.Resource[] Resources, bool IncludeSynonyms = false, [Versions("3+")] bool IncludeDocumentation = false)
{
    /// <param name="ConfigurationKeys">The keys to describe, or null for all keys.</param>
    public readonly record struct Resource(ConfigResourceType ResourceType, string ResourceName, string[]? ConfigurationKeys);
}

internal sealed partial record DescribeConfigsResponse(DescribeConfigsResponse.Result[] Results, [First] int ThrottleTimeMs = 0)
{
    public sealed record Result
    {
        public ErrorCode ErrorCode { get; init; }

        public string? ErrorMessage { get; init; }

        public ConfigResourceType ResourceType { get; init; }

        public string ResourceName { get; init; } = "";

        public Config[] Configs { get; init; } = [];
    }

    public sealed record Config
    {
        public required string Name { get; init; }

        /// <summary>The value, or null if the config is sensitive or has no value.</summary>
        public string? Value { get; init; }

        public bool ReadOnly { get; init; }

        public ConfigSource ConfigSource { get; init; } = ConfigSource.Unknown;

        public bool IsSensitive { get; init; }

        /// <summary>The values from all sources, the used one first.</summary>
        public Synonym[] Synonyms { get; init; } = [];

        [Versions("3+")] public ConfigType ConfigType { get; init; }

        [Versions("3+")] public string? Documentation { get; init; }
    }

    public readonly record struct Synonym(string Name, string? Value, ConfigSource Source);
}
