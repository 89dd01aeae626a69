using System.CommandLine;
using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of kafka-acls that name resources, clients and operations.</summary>
internal sealed class AclFlags
{
    private static readonly AclResourceType[] Named =
        [AclResourceType.Topic, AclResourceType.Group, AclResourceType.TransactionalId, AclResourceType.DelegationToken, AclResourceType.User];

    private readonly Option<string[]>[] _resources =
    [
        new("--topic") { Description = "A topic; * means all", HelpName = "TOPIC" },
        new("--group") { Description = "A consumer group", HelpName = "GROUP" },
        new("--transactional-id") { Description = "The transactional id of producers", HelpName = "ID" },
        new("--delegation-token") { Description = "A delegation token", HelpName = "TOKEN", Hidden = true },
        new("--user-principal") { Description = "The owner of delegation tokens", HelpName = "PRINCIPAL", Hidden = true },
    ];

    private readonly Option<bool> _cluster = new("--cluster") { Description = "The cluster itself" };

    private readonly Option<string> _pattern = new("--resource-pattern-type")
    {
        Description = "literal or prefixed; to list and remove also any, and match: all ACLs that concern the resource",
        HelpName = "TYPE",
        DefaultValueFactory = _ => "literal",
    };

    private readonly Option<string[]> _operations = new("--operation") { Description = "Read, Write, ...; default: All", HelpName = "OPERATION" };
    private readonly Option<string[]> _allow = Principals("--allow-principal", "Allowed principal, such as User:alice; User:* means all users");
    private readonly Option<string[]> _deny = Principals("--deny-principal", "Denied principal; a denial overrides each permission");
    private readonly Option<string[]> _allowHosts = new("--allow-host") { Description = "Addresses of the allowed clients; default: all" };
    private readonly Option<string[]> _denyHosts = new("--deny-host") { Description = "Addresses of the denied clients; default: all" };
    private readonly Option<string[]> _principals = Principals("--principal", "Only the ACLs of these principals");

    private readonly Option<bool> _producer = new("--producer") { Description = "All operations of a producer of the topics" };
    private readonly Option<bool> _consumer = new("--consumer") { Description = "All operations of a consumer of the topics in the group" };
    private readonly Option<bool> _idempotent = new("--idempotent") { Description = "With --producer: also idempotent", Hidden = true };

    public void AddResourcesTo(Command command)
    {
        foreach (var option in _resources) command.Add(option);
        command.Add(_cluster);
        command.Add(_pattern);
    }

    public void AddPrincipalsTo(Command command) => command.Add(_principals);

    public void AddRightsTo(Command command)
    {
        foreach (var option in new Option[] { _operations, _allow, _deny, _allowHosts, _denyHosts, _producer, _consumer, _idempotent })
            command.Add(option);
    }

    /// <summary>The ACLs that the flags describe.</summary>
    /// <exception cref="UsageException">A resource or a principal is missing.</exception>
    public List<Acl> Acls(ParseResult parsed)
    {
        var rights = Rights(parsed);
        if (rights.Count == 0) throw new UsageException("Give a resource: --topic, --group, --cluster or --transactional-id");
        var pattern = Value<AclPatternType>(_pattern.Name, parsed.GetValue(_pattern)!);
        var clients = Clients(parsed, _allow, _allowHosts, AclPermission.Allow).Concat(Clients(parsed, _deny, _denyHosts, AclPermission.Deny)).ToList();
        if (clients.Count == 0) throw new UsageException($"Give {_allow.Name} or {_deny.Name}");
        return
        [
            .. rights.SelectMany(right => clients.Select(client => new Acl(
                right.Type, right.Name, right.Type == AclResourceType.Cluster ? AclPatternType.Literal : pattern, client.Principal, client.Host,
                right.Operation, client.Permission))).Distinct(),
        ];
    }

    /// <summary>Does a flag name principals? Without one, <c>remove</c> deletes all ACLs of the resources.</summary>
    public bool HasClients(ParseResult parsed) => parsed.GetValue(_allow) is { Length: > 0 } || parsed.GetValue(_deny) is { Length: > 0 };

    /// <summary>Filters for the named resources and principals; without any, all ACLs.</summary>
    public List<AclFilter> Filters(ParseResult parsed)
    {
        var pattern = Value<AclPatternType>(_pattern.Name, parsed.GetValue(_pattern)!);
        var resources = Resources(parsed).Select(resource => AclFilter.All with
        {
            ResourceTypeFilter = resource.Type,
            ResourceNameFilter = resource.Name,
            PatternTypeFilter = resource.Type == AclResourceType.Cluster ? AclPatternType.Literal : pattern,
        }).DefaultIfEmpty(AclFilter.All);
        var principals = (parsed.GetValue(_principals) ?? []).DefaultIfEmpty<string?>(null);
        return [.. resources.SelectMany(resource => principals.Select(principal => resource with { PrincipalFilter = principal }))];
    }

    private static Option<string[]> Principals(string name, string description) => new(name) { Description = description, HelpName = "PRINCIPAL" };

    private IEnumerable<(AclResourceType Type, string Name)> Resources(ParseResult parsed)
    {
        for (var i = 0; i < _resources.Length; i++)
            foreach (var name in parsed.GetValue(_resources[i]) ?? []) yield return (Named[i], name);
        if (parsed.GetValue(_cluster)) yield return (AclResourceType.Cluster, AclMatching.ClusterName);
    }

    private List<(AclResourceType Type, string Name, AclOperation Operation)> Rights(ParseResult parsed)
    {
        var resources = Resources(parsed).ToList();
        var rights = new List<(AclResourceType, string, AclOperation)>();
        if (parsed.GetValue(_producer))
        {
            Add(AclResourceType.Topic, AclOperation.Write, AclOperation.Describe, AclOperation.Create);
            Add(AclResourceType.TransactionalId, AclOperation.Write, AclOperation.Describe);
            if (parsed.GetValue(_idempotent)) rights.Add((AclResourceType.Cluster, AclMatching.ClusterName, AclOperation.IdempotentWrite));
        }
        if (parsed.GetValue(_consumer))
        {
            Add(AclResourceType.Topic, AclOperation.Read, AclOperation.Describe);
            Add(AclResourceType.Group, AclOperation.Read);
        }
        if (parsed.GetValue(_producer) || parsed.GetValue(_consumer)) return rights;
        var operations = parsed.GetValue(_operations) is { Length: > 0 } names
            ? Array.ConvertAll(names, name => Value<AclOperation>(_operations.Name, name)) : [AclOperation.All];
        foreach (var (type, name) in resources) rights.AddRange(operations.Select(operation => (type, name, operation)));
        return rights;

        void Add(AclResourceType type, params AclOperation[] operations)
        {
            foreach (var (_, name) in resources.Where(resource => resource.Type == type))
                rights.AddRange(operations.Select(operation => (type, name, operation)));
        }
    }

    private static IEnumerable<(string Principal, string Host, AclPermission Permission)> Clients(
        ParseResult parsed, Option<string[]> principals, Option<string[]> hosts, AclPermission permission)
    {
        string[] addresses = parsed.GetValue(hosts) is { Length: > 0 } given ? given : [AclMatching.Any];
        return (parsed.GetValue(principals) ?? []).SelectMany(principal => addresses.Select(host => (principal, host, permission)));
    }

    /// <summary>Finds <c>DescribeConfigs</c> also by <c>describe_configs</c>, as Kafka's script does.</summary>
    private static T Value<T>(string flag, string text)
        where T : struct, Enum =>
        Enum.TryParse<T>(text.Replace("_", ""), ignoreCase: true, out var value) && Enum.IsDefined(value) && !char.IsAsciiDigit(text[0])
            ? value
            : throw new UsageException($"{flag}: '{text}' is none of {string.Join(", ", Enum.GetNames<T>().Skip(1))}");
}
