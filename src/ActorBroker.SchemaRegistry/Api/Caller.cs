using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Security;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>The permissions of a request's sender. The global config and mode belong to the cluster resource. Not thread-safe.</summary>
internal sealed class Caller(ClientContext client)
{
    /// <inheritdoc cref="ClientContext.Tenant"/>
    public string Tenant => client.Tenant;

    /// <summary>Checks a permission without logging a denial, to filter a list.</summary>
    public bool May(AclOperation operation, string subject) =>
        client.Permissions?.Has(new(operation, AclResourceType.Subject), subject) ?? true;

    /// <param name="subject">A subject or <see cref="RegistryRecord.Global"/>.</param>
    public void Require(AclOperation operation, string subject)
    {
        var isGlobal = subject == RegistryRecord.Global;
        var permission = new Permission(operation, isGlobal ? AclResourceType.Cluster : AclResourceType.Subject);
        if (client.Permissions?.Check(permission, isGlobal ? AclMatching.ClusterName : subject) is false)
            throw new RegistryException(
                RegistryError.Forbidden,
                $"{client.Principal} does not have {operation} permission on {(isGlobal ? "the cluster" : $"subject '{subject}'")}.");
    }

    /// <summary>A schema may be read by anyone who may read one of its subjects.</summary>
    public bool MayRead(SchemaEntry entry) => entry.Uses.Any(use => May(AclOperation.Read, use.Subject));

    public void RequireRead(SchemaEntry entry)
    {
        if (MayRead(entry)) return;
        // This logs the denial with a subject, which the response must not reveal.
        client.Permissions!.Check(new(AclOperation.Read, AclResourceType.Subject), entry.Uses.Min.Subject);
        throw new RegistryException(
            RegistryError.Forbidden, $"{client.Principal} does not have Read permission on any subject of schema {entry.Schema.Id}.");
    }

    public void Audit(string change) => AuditLog.Changed(client, change, ErrorCode.None);
}
