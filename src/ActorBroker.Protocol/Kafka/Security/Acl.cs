namespace ActorBroker.Protocol.Kafka;

/// <summary>Allows or denies a principal an operation on all resources that a pattern matches.</summary>
/// <param name="ResourceName">A name, a prefix, or <c>*</c>, depending on <paramref name="PatternType"/>.</param>
/// <param name="PatternType">Whether the pattern is literal or prefixed.</param>
/// <param name="Principal">A user such as <c>User:alice</c>, or <c>User:*</c> for all users.</param>
/// <param name="Host">The client's address, or <c>*</c> for any address.</param>
[KafkaStructure(Flexible = "2+")]
public sealed partial record Acl(
    AclResourceType ResourceType,
    string ResourceName,
    AclPatternType PatternType,
    string Principal,
    string Host,
    AclOperation Operation,
    AclPermission PermissionType);

/// <summary>Selects ACLs. A field that is null or Any matches everything.</summary>
/// <param name="PatternTypeFilter">Match selects every ACL that applies to the named resource, regardless of pattern type.</param>
[KafkaStructure(Flexible = "2+")]
public sealed partial record AclFilter(
    AclResourceType ResourceTypeFilter,
    string? ResourceNameFilter,
    AclPatternType PatternTypeFilter,
    string? PrincipalFilter,
    string? HostFilter,
    AclOperation Operation,
    AclPermission PermissionType)
{
    public static readonly AclFilter All = new(
        AclResourceType.Any, null, AclPatternType.Any, null, null, AclOperation.Any, AclPermission.Any);
}
