using System.Collections.Frozen;
using ActorBroker.Core.Configs;

namespace ActorBroker.Core.Security.Acls;

/// <summary>The configs of the authorizer.</summary>
/// <param name="SuperUsers">Principals with all rights, such as <c>User:admin</c>.</param>
/// <param name="AllowsWithoutAcl">True if clients may use a resource that no ACL matches.</param>
internal sealed record AclPolicy(FrozenSet<string> SuperUsers, bool AllowsWithoutAcl)
{
    /// <returns>Null if there is no authorizer, so each client has all rights.</returns>
    public static AclPolicy? From(BrokerSettings settings) => BrokerConfigs.AuthorizerClassName.Of(settings) is null
        ? null
        : new(
            (BrokerConfigs.SuperUsers.Of(settings) ?? "")
                .Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(),
            BrokerConfigs.AllowEveryoneIfNoAclFound.Of(settings));
}
