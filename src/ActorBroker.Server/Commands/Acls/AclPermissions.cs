using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of kafka-acls that name clients, and their operations on the resources.</summary>
internal sealed class AclPermissions(Verb command, AclResources named)
{
    private readonly Flag<string[]> _operations =
        command.Flag<string[]>("--operation", "Operation, such as Read or Write; default: All", "OPERATION");
    private readonly Flag<string[]> _allow =
        command.Flag<string[]>("--allow-principal", "Principal to allow, such as User:alice, or User:* for all users", "PRINCIPAL");
    private readonly Flag<string[]> _deny =
        command.Flag<string[]>("--deny-principal", "Principal to deny; deny rules take precedence over allow rules", "PRINCIPAL");
    private readonly Flag<string[]> _allowHosts = command.Flag<string[]>("--allow-host", "Client IP addresses to allow; default: all");
    private readonly Flag<string[]> _denyHosts = command.Flag<string[]>("--deny-host", "Client IP addresses to deny; default: all");
    private readonly Flag<bool> _producer = command.Switch("--producer", "All operations required to produce to the topics");
    private readonly Flag<bool> _consumer = command.Switch("--consumer",
        "All operations required to consume from the topics as a member of the group");
    private readonly Flag<bool> _idempotent = command.Switch("--idempotent", "With --producer: include idempotent writes", hidden: true);

    /// <summary>True if a flag names principals. Without such a flag, <c>remove</c> deletes all ACLs of the resources.</summary>
    public bool HasClients => _allow.Value.Length > 0 || _deny.Value.Length > 0;

    /// <summary>The ACLs that the flags describe.</summary>
    /// <exception cref="UsageException">A resource or a principal is missing.</exception>
    public List<Acl> Acls()
    {
        var permissions = Permissions();
        if (permissions.Count == 0)
            throw new UsageException("Specify a resource: --topic, --group, --cluster, --transactional-id or --subject");
        var pattern = named.Pattern;
        var clients = Clients(_allow, _allowHosts, AclPermission.Allow).Concat(Clients(_deny, _denyHosts, AclPermission.Deny)).ToList();
        if (clients.Count == 0) throw new UsageException($"Specify {_allow.Name} or {_deny.Name}");
        return
        [
            .. permissions.SelectMany(permission => clients.Select(client => new Acl(
                permission.Type, permission.Name, permission.Type == AclResourceType.Cluster ? AclPatternType.Literal : pattern,
                client.Principal, client.Host,
                permission.Operation, client.Permission))).Distinct(),
        ];
    }

    private List<(AclResourceType Type, string Name, AclOperation Operation)> Permissions()
    {
        var resources = named.All().ToList();
        var permissions = new List<(AclResourceType, string, AclOperation)>();
        if (_producer.Value)
        {
            Add(AclResourceType.Topic, AclOperation.Write, AclOperation.Describe, AclOperation.Create);
            Add(AclResourceType.TransactionalId, AclOperation.Write, AclOperation.Describe);
            Add(AclResourceType.Subject, AclOperation.Read, AclOperation.Write);
            if (_idempotent.Value) permissions.Add((AclResourceType.Cluster, AclMatching.ClusterName, AclOperation.IdempotentWrite));
        }
        if (_consumer.Value)
        {
            Add(AclResourceType.Topic, AclOperation.Read, AclOperation.Describe);
            Add(AclResourceType.Group, AclOperation.Read);
            Add(AclResourceType.Subject, AclOperation.Read);
        }
        if (_producer.Value || _consumer.Value) return permissions;
        var operations = _operations.Value is { Length: > 0 } names
            ? Array.ConvertAll(names, name => AclResources.Value<AclOperation>(_operations.Name, name)) : [AclOperation.All];
        foreach (var (type, name) in resources) permissions.AddRange(operations.Select(operation => (type, name, operation)));
        return permissions;

        void Add(AclResourceType type, params AclOperation[] operations)
        {
            foreach (var (_, name) in resources.Where(resource => resource.Type == type))
                permissions.AddRange(operations.Select(operation => (type, name, operation)));
        }
    }

    private static IEnumerable<(string Principal, string Host, AclPermission Permission)> Clients(
        Flag<string[]> principals, Flag<string[]> hosts, AclPermission permission)
    {
        string[] addresses = hosts.Value is { Length: > 0 } given ? given : [AclMatching.Any];
        return principals.Value.SelectMany(principal => addresses.Select(host => (principal, host, permission)));
    }
}
