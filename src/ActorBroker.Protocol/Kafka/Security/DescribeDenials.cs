namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns the operations that the responding broker has denied recently. Only ActorBroker has this API.</summary>
/// <param name="Principal">A user such as <c>User:alice</c>, or null for all whose denials the sender may see.</param>
[KafkaRequest<DescribeDenialsResponse>(1071, "0", Flexible = "0+")]
internal sealed partial record DescribeDenialsRequest(string? Principal);

internal sealed partial record DescribeDenialsResponse(
    ErrorCode ErrorCode, string? ErrorMessage, DescribeDenialsResponse.Denial[] Denials, [First] int ThrottleTimeMs = 0)
{
    /// <param name="TimestampMs">The time of the last denial, in milliseconds since 1970.</param>
    /// <param name="Reason">Explains the last denial by the ACLs of that time, to which <paramref name="Fix"/> refers too.</param>
    /// <param name="IsAllowedNow">True if the ACLs have changed since, and allow the operation.</param>
    public sealed record Denial(
        long TimestampMs, string Principal, string Host, AclOperation Operation, AclResourceType ResourceType, string ResourceName,
        long Count, string Reason, AclFix? Fix, bool IsAllowedNow);
}
