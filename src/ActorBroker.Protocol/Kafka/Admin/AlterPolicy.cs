namespace ActorBroker.Protocol.Kafka;

/// <summary>Sets or deletes one of RabbitMQ's policies. Only ActorBroker has this API.</summary>
/// <param name="Definition">A JSON object, or null to delete the policy.</param>
[KafkaRequest<AlterPolicyResponse>(1057, "0", Flexible = "0+")]
internal sealed partial record AlterPolicyRequest(
    string VirtualHost, string Name, string Pattern, string ApplyTo, int Priority, string? Definition);

/// <param name="Existed">True if there was a policy of that name before.</param>
/// <param name="IsChanged">False if the policy already was as requested.</param>
internal sealed partial record AlterPolicyResponse(
    ErrorCode ErrorCode, string? ErrorMessage, bool Existed = false, bool IsChanged = false, [First] int ThrottleTimeMs = 0);
