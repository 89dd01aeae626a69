using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Adds or removes a binding of any exchange. Only ActorBroker has this API.</summary>
[KafkaRequest<AlterBindingResponse>(1004, "0", Flexible = "0+")]
internal sealed partial record AlterBindingRequest(string Exchange, Binding Binding, bool IsBound);

internal sealed partial record AlterBindingResponse(ErrorCode ErrorCode, string? ErrorMessage, [First] int ThrottleTimeMs = 0);
