namespace ActorBroker.Protocol.Kafka;

/// <summary>Asks whether the ACLs allow an operation, and why. Only ActorBroker has this API.</summary>
/// <param name="Principal">A user such as <c>User:alice</c>, or null for the sender.</param>
/// <param name="Host">The client's address, or <c>*</c> for an address that no ACL names.</param>
[KafkaRequest<CheckAccessResponse>(1070, "0", Flexible = "0+")]
internal sealed partial record CheckAccessRequest(
    string? Principal, string Host, AclOperation Operation, AclResourceType ResourceType, string ResourceName);

/// <param name="Decision">Null after an error.</param>
internal sealed partial record CheckAccessResponse(
    ErrorCode ErrorCode, string? ErrorMessage, AccessDecision? Decision, [First] int ThrottleTimeMs = 0);

/// <param name="Reason">One sentence. It mentions only ACLs that apply to the principal.</param>
/// <param name="Fix">Null if the operation is allowed, or no ACL could allow it without allowing much more.</param>
internal sealed record AccessDecision(bool IsAllowed, string Reason, AclFix? Fix);

/// <summary>A DENY ACL to remove, or an ALLOW ACL to add. Its resource type is that of the denied operation.</summary>
internal sealed record AclFix(
    AclPermission Permission, string Principal, string Host, AclOperation Operation, string ResourceName, AclPatternType PatternType);
