using System.Collections.Frozen;

namespace ActorBroker.Core.Security.Acls;

/// <summary>The configs of the authorizer.</summary>
/// <param name="SuperUsers">Principals with all permissions, such as <c>User:admin</c>.</param>
/// <param name="AllowsWithoutAcl">True if clients may use a resource that no ACL matches.</param>
internal sealed record AclPolicy(FrozenSet<string> SuperUsers, bool AllowsWithoutAcl)
{
    public bool Allows(AclSet acls, string principal, string host, Permission permission, string name) =>
        SuperUsers.Contains(principal) || (acls.Allows(principal, host, permission.Operation, permission.Type, name) ?? AllowsWithoutAcl);
}
