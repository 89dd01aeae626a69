namespace ActorBroker.Protocol.Kafka;

/// <summary>Allows or denies a principal an operation on all resources that a pattern matches.</summary>
/// <param name="ResourceName">A name, a prefix, or <c>*</c>, as <paramref name="PatternType"/> says.</param>
/// <param name="PatternType">The pattern is literal or prefixed.</param>
/// <param name="Principal">A user such as <c>User:alice</c>, or <c>User:*</c> for each user.</param>
/// <param name="Host">The client's address, or <c>*</c> for each address.</param>
[KafkaStructure(Flexible = "2+")]
public sealed partial record Acl(
    AclResourceType ResourceType,
    string ResourceName,
    AclPatternType PatternType,
    string Principal,
    string Host,
    AclOperation Operation,
    AclPermission PermissionType);

/// <summary>Selects ACLs. Null and the value Any of an enumeration select all.</summary>
/// <param name="PatternTypeFilter">Match selects the ACLs for the resource of this name, whatever their patterns are.</param>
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
