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
    public sealed record Exchange(
        string Name, string VirtualHost, string Label, ExchangeType Type, bool HasTopic, bool Delays, string? Alternate,
        Binding[] Bindings);

    /// <param name="Broker">The leader of a durable queue, or the broker that has a temporary queue.</param>
    public sealed record Queue(string Name, string VirtualHost, string Label, bool IsDurable, BrokerId Broker);
}
