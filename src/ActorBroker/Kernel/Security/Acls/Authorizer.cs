using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Security.Acls;

/// <summary>Decides by the ACLs of the cluster what clients may do. Denials go to the audit log, and to a table from which
/// operators learn their causes. Thread-safe.</summary>
internal sealed class Authorizer
{
    /// <summary>The answer to requests about ACLs if the broker has no authorizer.</summary>
    public static readonly ApiResult None = new(
        ErrorCode.SecurityDisabled, "ACLs are not enabled on this broker. Set authorizer.class.name to enable them.");

    private readonly AclPolicy _policy;
    private readonly MetadataCache _metadata;
    private readonly bool _createsTopics;
    private readonly TimeProvider _time;

    /// <summary>Guards <see cref="_denials"/>. An allowed request never takes it.</summary>
    private readonly Lock _gate = new();
    private readonly DenialTable _denials = new();

    private Authorizer(AclPolicy policy, MetadataCache metadata, bool createsTopics, TimeProvider time)
    {
        _policy = policy;
        _metadata = metadata;
        _createsTopics = createsTopics;
        _time = time;
    }

    /// <returns>Null if clients may do everything.</returns>
    public static Authorizer? From(BrokerSettings settings, MetadataCache metadata, TimeProvider time) =>
        AclConfigs.PolicyOf(settings) is { } policy
            ? new(policy, metadata, BrokerConfigs.AutoCreateTopicsEnable.Of(settings), time)
            : null;

    /// <summary>The permissions of a connection's client while it has its present principal.</summary>
    public ClientPermissions PermissionsOf(ClientContext context) => new(
        _policy, context.Principal, context.Client.Host.TrimStart('/'), () => _metadata.Current.Acls,
        (permission, name) => AuditLog.Denied(context, permission, name), Count);

    public Access AccessOf(ClientPermissions permissions) => new(permissions, _metadata.Current, _createsTopics);

    /// <summary>Decides by the present ACLs, and records no denial.</summary>
    public AccessDecision Explain(Attempt attempt) => AclExplanation.Of(_policy, _metadata.Current.Acls, attempt);

    /// <param name="principal">Null means all principals.</param>
    public IEnumerable<DescribeDenialsResponse.Denial> DenialsOf(string? principal)
    {
        List<Denial> denials;
        lock (_gate) denials = _denials.Of(principal);
        return denials.Select(Describe);
    }

    private void Count(Attempt attempt, AclSet acls)
    {
        lock (_gate) _denials.Add(attempt, acls, _time.GetUtcNow());
    }

    private DescribeDenialsResponse.Denial Describe(Denial denial)
    {
        var (principal, host, permission, name) = denial.Attempt;
        var decision = AclExplanation.Of(_policy, denial.Acls, denial.Attempt);
        return new(
            denial.LastAt.ToUnixTimeMilliseconds(), principal, host, permission.Operation, permission.Type, name, denial.Count,
            decision.Reason, decision.Fix, IsAllowedNow: Explain(denial.Attempt).IsAllowed);
    }
}
