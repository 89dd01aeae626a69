using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns exchanges with their bindings, and queues. Only ActorBroker has this API.</summary>
/// <param name="Name">The name of the wanted exchange and queue, or null for all.</param>
[KafkaRequest<DescribeExchangesResponse>(1003, "0", Flexible = "0+")]
internal sealed partial record DescribeExchangesRequest(string? Name);

/// <summary>Both lists are ordered by name.</summary>
internal sealed partial record DescribeExchangesResponse(
    DescribeExchangesResponse.Exchange[] Exchanges, DescribeExchangesResponse.Queue[] Queues, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Label">The name that AMQP's clients use in the virtual host.</param>
    /// <param name="HasTopic">True if Kafka's producers can write to the exchange.</param>
    /// <param name="Declaration">The arguments of the AMQP declaration, as in the query of a URL.</param>
    /// <param name="Fingerprints">For each binding, the hash of its AMQP arguments, which is empty if it has none.</param>
    /// <param name="Policy">The name of the policy that applies, or null.</param>
    public sealed record Exchange(
        string Name, string VirtualHost, string Label, ExchangeType Type, bool HasTopic, bool Delays, string? Alternate,
        Binding[] Bindings, [Tag(0)] bool IsTransient = false, [Tag(1)] bool AutoDelete = false, [Tag(2)] bool IsInternal = false,
        [Tag(3)] string? Declaration = null, [Tag(4)] string[]? Fingerprints = null, [Tag(5)] string? Policy = null);

    /// <param name="Broker">The leader of a durable queue, or the broker that has a temporary queue.</param>
    public sealed record Queue(string Name, string VirtualHost, string Label, bool IsDurable, BrokerId Broker);
}
