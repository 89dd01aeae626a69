namespace ActorBroker.Protocol.Kafka;

/// <summary>Creates, updates or deletes a sink. Only ActorBroker has this API.</summary>
/// <param name="Topic">The sink's topic. Each operation names it, so that the required permissions follow from the request alone.</param>
/// <param name="Options">All options of the sink. A deletion has none.</param>
[KafkaRequest<AlterSinkResponse>(1032, "0", Flexible = "0+")]
internal sealed partial record AlterSinkRequest(SinkOperation Operation, string Name, string Topic, SinkOption[] Options);

internal sealed partial record AlterSinkResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);

internal readonly record struct SinkOption(string Key, string Value);

/// <summary>Each operation is safe to retry.</summary>
internal enum SinkOperation : sbyte
{
    /// <summary>Also succeeds if the sink exists with the same topic and options.</summary>
    Create = 0,

    /// <summary>Replaces the options. The sink keeps its id and its position.</summary>
    Update = 1,

    /// <summary>Also succeeds if the topic has no such sink.</summary>
    Delete = 2,
}
