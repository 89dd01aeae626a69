using System.Net;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Security.Acls;

/// <summary>Kafka's rules about which resources, clients and operations an ACL concerns.</summary>
internal static class AclMatching
{
    /// <summary>The wildcard for all names, or for all hosts.</summary>
    public const string Any = "*";

    public const string AnyUser = KafkaPrincipal.User + ":" + Any;

    /// <summary>The name of the only resource of the type cluster.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>True if the pattern matches all names.</summary>
    public static bool IsForAll(this Acl acl) => acl is { PatternType: AclPatternType.Literal, ResourceName: Any };

    /// <summary>True if the pattern matches the resource of this name. The caller has already compared the type.</summary>
    public static bool MatchesName(this Acl acl, string name) => acl.PatternType == AclPatternType.Prefixed
        ? name.StartsWith(acl.ResourceName, StringComparison.Ordinal)
        : acl.IsForAll() || acl.ResourceName == name;

    public static bool MatchesClient(this Acl acl, string principal, string host) =>
        (acl.Principal == principal || acl.Principal == AnyUser) && (acl.Host == host || acl.Host == Any || IsSameAddress(acl.Host, host));

    /// <summary>Compares addresses, because IPv6 has several spellings: Kafka writes all zeros, and an address may contain an IPv4
    /// address.</summary>
    private static bool IsSameAddress(string written, string host) => written.Contains(':', StringComparison.Ordinal)
        && WithoutScope(written) is { } address && address.Equals(WithoutScope(host));

    private static IPAddress? WithoutScope(string text) => !IPAddress.TryParse(text, out var address) ? null
        : address.IsIPv4MappedToIPv6 ? address.MapToIPv4()
        : new IPAddress(address.GetAddressBytes());

    /// <summary>True if the ACL decides about this operation. To allow Read, Write, Delete or Alter also allows Describe, and to allow
    /// AlterConfigs also allows DescribeConfigs. To deny an operation denies no other operation.</summary>
    public static bool MatchesOperation(this Acl acl, AclOperation operation) =>
        acl.Operation == operation || acl.Operation == AclOperation.All
        || (acl.PermissionType == AclPermission.Allow && operation switch
        {
            AclOperation.Describe =>
                acl.Operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete or AclOperation.Alter,
            AclOperation.DescribeConfigs => acl.Operation is AclOperation.AlterConfigs,
            _ => false,
        });

    public static bool Selects(this AclFilter filter, Acl acl) =>
        (filter.ResourceTypeFilter == AclResourceType.Any || filter.ResourceTypeFilter == acl.ResourceType)
        && filter.SelectsPattern(acl)
        && (filter.PrincipalFilter is null || filter.PrincipalFilter == acl.Principal)
        && (filter.HostFilter is null || filter.HostFilter == acl.Host)
        && (filter.Operation == AclOperation.Any || filter.Operation == acl.Operation)
        && (filter.PermissionType == AclPermission.Any || filter.PermissionType == acl.PermissionType);

    /// <summary>True if a response to the filter may list the ACL. Kafka's clients fail on a resource type that they don't know.</summary>
    /// <param name="includeSubjects">True if the client has asked for the ACLs of subjects.</param>
    public static bool Lists(this AclFilter filter, Acl acl, bool includeSubjects) =>
        acl.ResourceType is not AclResourceType.Subject || includeSubjects || filter.ResourceTypeFilter is AclResourceType.Subject;

    private static bool SelectsPattern(this AclFilter filter, Acl acl) => filter.PatternTypeFilter switch
    {
        AclPatternType.Match => filter.ResourceNameFilter is not { } name || acl.MatchesName(name),
        AclPatternType.Any => filter.ResourceNameFilter is not { } name || name == acl.ResourceName,
        var type => type == acl.PatternType && (filter.ResourceNameFilter is not { } name || name == acl.ResourceName),
    };
}
