namespace ActorBroker.Protocol.Kafka;

/// <summary>Lists the recovery points in a backup's target, which any cluster may have written. Only ActorBroker has this API.</summary>
/// <param name="UntilMs">Later points are left out. In milliseconds since 1970, or -1 for no limit.</param>
[KafkaRequest<ListRecoveryPointsResponse>(1065, "0", Flexible = "0+")]
internal sealed partial record ListRecoveryPointsRequest(string Url, long UntilMs);

internal sealed partial record ListRecoveryPointsResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0)
{
    /// <summary>The times of the points, in milliseconds since 1970, in the order in which they were written.</summary>
    public long[] TimesMs { get; init; } = [];

    /// <summary>The name of the last of these points, for VerifyBackup.</summary>
    public string Point { get; init; } = "";

    /// <summary>The topics in that point, ordered by name.</summary>
    public Topic[] Topics { get; init; } = [];

    /// <param name="Offsets">The number of offsets from the start to the end of each partition, summed up.</param>
    public sealed record Topic(string Name, TopicKind Kind, int Partitions, long Offsets);
}
