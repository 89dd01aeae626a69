using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Security.Acls;

/// <summary>Decides by the ACLs of the cluster what clients may do. Denials go to the audit log.</summary>
internal sealed class Authorizer
{
    /// <summary>The answer to requests about ACLs if the broker has no authorizer.</summary>
    public static readonly Verdict None = new(
        ErrorCode.SecurityDisabled, "This broker has no ACLs. They need authorizer.class.name in its configuration.");

    private readonly AclPolicy _policy;
    private readonly MetadataCache _metadata;
    private readonly bool _createsTopics;

    private Authorizer(AclPolicy policy, MetadataCache metadata, bool createsTopics) =>
        (_policy, _metadata, _createsTopics) = (policy, metadata, createsTopics);

    /// <returns>Null if clients may do everything.</returns>
    public static Authorizer? From(BrokerSettings settings, MetadataCache metadata) =>
        AclConfigs.PolicyOf(settings) is { } policy
            ? new(policy, metadata, BrokerConfigs.AutoCreateTopicsEnable.Of(settings))
            : null;

    /// <summary>The rights of a connection's client while it has its present principal.</summary>
    public ClientRights RightsOf(ClientContext context) => new(
        _policy, context.Principal, context.Client.Host.TrimStart('/'), () => _metadata.Current.Acls,
        (right, name) => AuditLog.Denied(context, right, name));

    public Access AccessOf(ClientRights rights) => new(rights, _metadata.Current, _createsTopics);
}
