namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns sinks with their options. Only ActorBroker has this API.</summary>
/// <param name="Name">The name of one sink, or null for all.</param>
[KafkaRequest<DescribeSinksResponse>(1031, "0", Flexible = "0+")]
internal sealed partial record DescribeSinksRequest(string? Name);

/// <summary>The sinks are ordered by name.</summary>
internal sealed partial record DescribeSinksResponse(DescribeSinksResponse.Sink[] Sinks, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Id">The random id that the sink got when it was created.</param>
    public sealed record Sink(string Name, TopicId Id, string Topic, SinkOption[] Options);
}
