namespace ActorBroker.Protocol.Kafka;

/// <summary>Makes the controller elect the leaders of partitions (KIP-460).</summary>
/// <param name="ElectionType">The type is <see cref="Preferred"/> or <see cref="Unclean"/>.</param>
/// <param name="Topics">The partitions that get a leader, or null for all partitions.</param>
[KafkaRequest<ElectLeadersResponse>(43, "0-2", Flexible = "2+")]
internal sealed partial record ElectLeadersRequest([Versions("1+")] sbyte ElectionType, ElectLeadersRequest.Topic[]? Topics, int TimeoutMs)
{
    /// <summary>The controller elects the first replica, if that replica is in sync.</summary>
    public const sbyte Preferred = 0;

    /// <summary>The controller elects any live replica for a partition without a leader.</summary>
    public const sbyte Unclean = 1;

    public readonly record struct Topic(string Name, int[] Partitions);
}

internal sealed partial record ElectLeadersResponse(
    ElectLeadersResponse.Topic[] Topics,
    [Before(nameof(Topics)), Versions("1+")] ErrorCode ErrorCode = ErrorCode.None,
    [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    public readonly record struct Partition(int Index, ErrorCode ErrorCode, string? ErrorMessage = null);
}
