using System.Net;
using ActorBroker.Apis;
using ActorBroker.Core.Security;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security.Acls;

namespace ActorBroker.Kafka.Handlers.Security;

internal sealed class CheckAccessHandler : ApiHandler<CheckAccessRequest, CheckAccessResponse>
{
    private static readonly AccessDecision WithoutAcls = new(
        IsAllowed: true, "ACLs are not enabled (authorizer.class.name), so every operation is allowed.", Fix: null);

    protected override Rule Permissions => new Rule().Request(
        OtherUsers.Permission, (_, need) => new(need.Error, OtherUsers.Message, null),
        (request, access) => OtherUsers.MayAskAbout(request.Principal, access));

    protected override ValueTask<CheckAccessResponse> HandleAsync(CheckAccessRequest request, RequestContext context)
    {
        if (ProblemWith(request) is { } problem) return new(new CheckAccessResponse(ErrorCode.InvalidRequest, problem, null));
        var attempt = new Attempt(
            request.Principal ?? context.Principal.ToString(),
            IPAddress.TryParse(request.Host, out var address) ? AddressText.Of(address) : AclMatching.Any,
            new(request.Operation, request.ResourceType), request.ResourceName);
        return new(new CheckAccessResponse(ErrorCode.None, null, context.Authorizer?.Explain(attempt) ?? WithoutAcls));
    }

    private static string? ProblemWith(CheckAccessRequest request) => request switch
    {
        _ when OtherUsers.ProblemWith(request.Principal) is { } problem => problem,
        _ when request.Host != AclMatching.Any && !IPAddress.TryParse(request.Host, out _) =>
            $"Invalid host '{request.Host}'. Expected an IP address.",
        _ when request.Operation <= AclOperation.All || !Enum.IsDefined(request.Operation) =>
            $"Invalid operation '{request.Operation}'. Expected a single operation, such as Read or Write.",
        _ when request.ResourceType <= AclResourceType.Any || !Enum.IsDefined(request.ResourceType) =>
            $"Invalid resource type '{request.ResourceType}'.",
        _ => null,
    };
}

internal sealed class DescribeDenialsHandler : ApiHandler<DescribeDenialsRequest, DescribeDenialsResponse>
{
    protected override Rule Permissions => new Rule().Request(
        OtherUsers.Permission, (_, need) => new(need.Error, OtherUsers.Message, []),
        (request, access) => OtherUsers.MayAskAbout(request.Principal, access));

    protected override ValueTask<DescribeDenialsResponse> HandleAsync(DescribeDenialsRequest request, RequestContext context) =>
        new(OtherUsers.ProblemWith(request.Principal) is { } problem
            ? new DescribeDenialsResponse(ErrorCode.InvalidRequest, problem, [])
            : new DescribeDenialsResponse(ErrorCode.None, null, [.. VisibleDenials(request.Principal, context)]));

    private static IEnumerable<DescribeDenialsResponse.Denial> VisibleDenials(string? principal, RequestContext context)
    {
        if (context is not { Authorizer: { } authorizer, Permissions: { } permissions }) return [];
        if (permissions.Has(OtherUsers.Permission, AclMatching.ClusterName)) return authorizer.DenialsOf(principal);
        // Anonymous clients share a principal, and differ only by their hosts.
        var isAnonymous = context.Principal == KafkaPrincipal.Anonymous;
        return authorizer.DenialsOf(permissions.Principal).Where(denial => !isAnonymous || denial.Host == permissions.Host)
            // A request may have named the topic by its id, and must not learn the name this way.
            .Where(denial => denial.ResourceType is not AclResourceType.Topic
                || permissions.Has(Permission.DescribeTopic, denial.ResourceName));
    }
}

/// <summary>Users may ask about themselves. To ask about others, they need the permission that also shows all ACLs.</summary>
internal static class OtherUsers
{
    public const string Message = "Checking access for another user requires the Describe permission on the cluster.";

    public static Permission Permission => new(AclOperation.Describe, AclResourceType.Cluster);

    public static bool MayAskAbout(string? principal, Access access) =>
        principal is null || principal == access.Permissions.Principal || access.Permissions.Check(Permission, AclMatching.ClusterName);

    public static string? ProblemWith(string? principal) =>
        principal is null || principal.StartsWith($"{KafkaPrincipal.User}:", StringComparison.Ordinal)
            ? null
            : $"Invalid principal '{principal}'. Expected {KafkaPrincipal.User}:NAME.";
}
