using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Creates an exchange with an inbox topic, or adds the inbox to an exchange that an AMQP client has declared. Only ActorBroker
/// has this API.</summary>
/// <param name="Inbox">The topic, whose name is also that of the exchange.</param>
/// <param name="Alternate">The topic for records that match no binding, or null.</param>
/// <param name="Bindings">The initial bindings to topics. They apply to all records, including those of an adopted topic.</param>
[KafkaRequest<CreateExchangeResponse>(1030, "0", Flexible = "0+")]
internal sealed partial record CreateExchangeRequest(
    CreateTopicsRequest.Topic Inbox, ExchangeType Type, string? Alternate, Binding[] Bindings);

internal sealed partial record CreateExchangeResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);
