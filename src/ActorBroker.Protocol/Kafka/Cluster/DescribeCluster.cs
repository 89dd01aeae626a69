namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the brokers or controllers of the cluster (KIP-700, KIP-919).</summary>
[KafkaRequest<DescribeClusterResponse>(60, "0-2", Flexible = "0+")]
internal sealed partial record DescribeClusterRequest
{
    public const sbyte Brokers = 1;

    public const sbyte Controllers = 2;

    public bool IncludeClusterAuthorizedOperations { get; init; }

    /// <summary>The type is <see cref="Brokers"/> or <see cref="Controllers"/>.</summary>
    [Versions("1+")] public sbyte EndpointType { get; init; } = Brokers;

    [Versions("2+")] public bool IncludeFencedBrokers { get; init; }
}

internal sealed partial record DescribeClusterResponse
{
    public int ThrottleTimeMs { get; init; }

    public ErrorCode ErrorCode { get; init; }

    public string? ErrorMessage { get; init; }

    [Versions("1+")] public sbyte EndpointType { get; init; } = DescribeClusterRequest.Brokers;

    public string ClusterId { get; init; } = "";

    public BrokerId ControllerId { get; init; } = BrokerId.None;

    public Broker[] Brokers { get; init; } = [];

    public int ClusterAuthorizedOperations { get; init; } = AuthorizedOperations.NotRequested;

    public readonly record struct Broker(BrokerId BrokerId, string Host, int Port, string? Rack, [Versions("2+")] bool IsFenced = false)
    {
        /// <summary>The broker is being decommissioned. Only ActorBroker has this field.</summary>
        [Tag(10_000)] public bool IsDraining { get; init; }
    }
}
