namespace ActorBroker.Protocol.Kafka;

/// <summary>Deletes the records of partitions below an offset.</summary>
[KafkaRequest<DeleteRecordsResponse>(21, "0-2", Flexible = "2+")]
internal sealed partial record DeleteRecordsRequest(DeleteRecordsRequest.Topic[] Topics, int TimeoutMs)
{
    /// <summary>This value instead of an offset deletes all records below the high watermark.</summary>
    public static readonly Offset HighWatermark = new(-1);

    /// <inheritdoc cref="ProduceRequest.AsOwner"/>
    [Tag(10_000)] public bool AsOwner { get; init; }

    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="Offset">The first offset that is kept, or <see cref="HighWatermark"/>.</param>
    public readonly record struct Partition(int Index, Offset Offset);
}

internal sealed partial record DeleteRecordsResponse(DeleteRecordsResponse.Topic[] Topics, [First] int ThrottleTimeMs = 0)
{
    public readonly record struct Topic(string Name, Partition[] Partitions);

    /// <param name="LowWatermark">The log start after the deletion.</param>
    public readonly record struct Partition(int Index, Offset LowWatermark, ErrorCode ErrorCode);
}
