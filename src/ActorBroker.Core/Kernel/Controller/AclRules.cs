using System.Collections.Immutable;
using System.Net;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Creates and deletes ACLs.</summary>
internal static class AclRules
{
    /// <summary>The response lists all ACLs that each filter selects. A request may select as many ACLs as exist, plus this
    /// number.</summary>
    private const int MaxDeletions = 10_000;

    private static readonly ApiResult TooManyDeletions =
        new(ErrorCode.PolicyViolation, "The filters match too many ACLs. Send fewer filters per request.");

    /// <summary>Creates ACLs. An ACL that already exists is not an error.</summary>
    internal static Decision Create(MetadataImage image, ControllerCommand.CreateAcls command)
    {
        var results = command.Acls.Select(acl => Check(image, acl)).ToImmutableArray();
        var added = command.Acls.Where((acl, i) => results[i].IsOk && !image.Acls.All.Contains(acl)).Distinct();
        return new Decision(
            [.. added.Select(acl => new MetadataEvent.AclCreated(acl))], new ControllerCommand.CreateAcls.Answer(results));
    }

    internal static Decision Delete(MetadataImage image, ControllerCommand.DeleteAcls command)
    {
        var left = image.Acls.All.Count + MaxDeletions;
        var results = command.Filters.Select(filter =>
        {
            if (ProblemWith(filter) is { } problem) return new DeletedAcls(new ApiResult(ErrorCode.InvalidRequest, problem), []);
            if (left <= 0) return new DeletedAcls(TooManyDeletions, []);
            ImmutableArray<Acl> selected = [.. image.Acls.All.Where(filter.Selects)];
            left -= Math.Max(selected.Length, 1);
            return new DeletedAcls(ApiResult.Ok, selected);
        }).ToImmutableArray();
        return new Decision(
            [.. results.SelectMany(result => result.Acls).Distinct().Select(acl => new MetadataEvent.AclDeleted(acl))],
            new ControllerCommand.DeleteAcls.Answer(results));
    }

    /// <summary>Returns null if the filter is valid, and otherwise a sentence for the client.</summary>
    public static string? ProblemWith(AclFilter filter) =>
        ProblemWith(filter.ResourceTypeFilter) ?? ProblemWith(filter.PatternTypeFilter) ?? ProblemWith(filter.Operation)
        ?? ProblemWith(filter.PermissionType);

    /// <summary>Checks a new ACL. An older broker would list the ACL of a subject to clients that can't parse it.</summary>
    public static ApiResult Check(MetadataImage image, Acl acl) =>
        ProblemWith(acl) is { } problem ? new(ErrorCode.InvalidRequest, problem)
        : acl.ResourceType is AclResourceType.Subject && !image.Allows(MetadataVersion.V9)
            ? VersionGate.Requires(MetadataVersion.V9, "An ACL for a subject")
        : ApiResult.Ok;

    /// <summary>Returns null if the ACL is valid, and otherwise a sentence for the client.</summary>
    private static string? ProblemWith(Acl acl) =>
        ProblemWith(acl.ResourceType) ?? ProblemWith(acl.PatternType) ?? ProblemWith(acl.Operation) ?? ProblemWith(acl.PermissionType)
        ?? acl switch
        {
            { ResourceType: AclResourceType.Any } or { Operation: AclOperation.Any } or { PermissionType: AclPermission.Any }
                or { PatternType: AclPatternType.Any or AclPatternType.Match } =>
                "Any and Match are valid only in filters. An ACL requires a resource type, LITERAL or PREFIXED, an operation and a "
                + "permission.",
            { ResourceName: "" } => "The resource name must not be empty.",
            { ResourceType: AclResourceType.Cluster, ResourceName: not AclMatching.ClusterName } =>
                $"The cluster resource must be named '{AclMatching.ClusterName}'.",
            { Host: "" } => $"The host must be an address or '{AclMatching.Any}'.",
            _ when acl.Principal.IndexOf(':', StringComparison.Ordinal) is var colon && (colon <= 0 || colon == acl.Principal.Length - 1) =>
                $"Invalid principal '{acl.Principal}'. Expected a value such as User:alice.",
            { PermissionType: AclPermission.Deny } when WhyNeverMatches(acl) is { } why => $"This ACL would never deny anything: {why}.",
            _ => null,
        };

    /// <summary>Says why an ACL can never match, or returns null. Kafka accepts such a DENY, and its author then trusts a protection that
    /// does not exist. An ALLOW that never matches does no harm, so the controller accepts it.</summary>
    private static string? WhyNeverMatches(Acl acl) => acl switch
    {
        _ when acl.Host != AclMatching.Any && !IsAddress(acl.Host) =>
            $"the host must be a single IP address or {AclMatching.Any}, not a name or a range",
        _ when IPAddress.TryParse(acl.Host, out var host) && (host.Equals(IPAddress.Any) || host.Equals(IPAddress.IPv6Any)) =>
            $"no client has the address {acl.Host}. Use {AclMatching.Any} for all hosts",
        _ when acl.Principal.Split(':', 2) is var parts && (parts[0] != KafkaPrincipal.User || parts[1] != parts[1].Trim()) =>
            $"the principal must be {KafkaPrincipal.User}:NAME, with no spaces around the name",
        { PatternType: AclPatternType.Prefixed, ResourceName: AclMatching.Any } =>
            $"{AclMatching.Any} is a wildcard only in a LITERAL pattern",
        { ResourceType: AclResourceType.Topic } when !acl.IsForAll() && !IsOfTopics(acl) =>
            "the resource name is not a valid topic name. Use PREFIXED to match topics by prefix",
        _ when !Applies(acl.Operation, acl.ResourceType) => $"operation {acl.Operation} does not apply to {acl.ResourceType} resources",
        _ => null,
    };

    /// <summary>True for a plain IP address. .NET alone would also accept a port after brackets, and short or octal forms of IPv4, such as
    /// <c>10.1</c>.</summary>
    private static bool IsAddress(string host) =>
        IPAddress.TryParse(host, out var address) && !host.Contains("]:", StringComparison.Ordinal)
        && (host.Contains(':', StringComparison.Ordinal) || address.ToString() == host);

    private static bool IsOfTopics(Acl acl) => TopicNames.Problem(acl.ResourceName) is null
        || acl is { PatternType: AclPatternType.Prefixed, ResourceName: "." or ".." };

    private static bool Applies(AclOperation operation, AclResourceType type) =>
        operation is AclOperation.All or AclOperation.Describe || type switch
        {
            AclResourceType.Topic => operation is not (AclOperation.ClusterAction or AclOperation.IdempotentWrite),
            AclResourceType.Group =>
                operation is AclOperation.Read or AclOperation.Delete or AclOperation.DescribeConfigs or AclOperation.AlterConfigs,
            AclResourceType.Cluster => operation is not (AclOperation.Read or AclOperation.Write or AclOperation.Delete),
            AclResourceType.TransactionalId => operation is AclOperation.Write,
            AclResourceType.Subject => operation is AclOperation.Read or AclOperation.Write or AclOperation.Delete
                or AclOperation.DescribeConfigs or AclOperation.AlterConfigs,
            _ => true,
        };

    private static string? ProblemWith<T>(T value)
        where T : struct, Enum => Enum.IsDefined(value) && !value.Equals(default(T)) ? null : $"Invalid {typeof(T).Name} value {value:D}.";
}
