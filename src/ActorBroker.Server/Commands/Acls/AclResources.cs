using ActorBroker.Core.Security.Acls;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of kafka-acls that name resources.</summary>
internal sealed class AclResources(Verb command)
{
    private readonly (AclResourceType Type, Flag<string[]> Names)[] _named =
    [
        (AclResourceType.Topic, command.Flag<string[]>("--topic", "The topic, or * for all topics", "TOPIC")),
        (AclResourceType.Group, command.Flag<string[]>("--group", "A consumer group", "GROUP")),
        (AclResourceType.TransactionalId, command.Flag<string[]>("--transactional-id", "A producer's transactional ID", "ID")),
        (AclResourceType.Subject, command.Flag<string[]>("--subject", "A schema registry subject, or * for all subjects", "SUBJECT")),
        (AclResourceType.DelegationToken, command.Flag<string[]>("--delegation-token", "A delegation token", "TOKEN", hidden: true)),
        (AclResourceType.User, command.Flag<string[]>("--user-principal", "A delegation token owner", "PRINCIPAL", hidden: true)),
    ];

    private readonly Flag<bool> _cluster = command.Switch("--cluster", "The cluster itself");

    private readonly Flag<string> _pattern = command.Flag(
        "--resource-pattern-type",
        "literal or prefixed. When listing or removing, you can also use any, or match (all ACLs that apply to the resource)",
        "TYPE", otherwise: () => "literal");

    public AclPatternType Pattern => Value<AclPatternType>(_pattern.Name, _pattern.Value);

    public IEnumerable<(AclResourceType Type, string Name)> All()
    {
        foreach (var (type, names) in _named)
            foreach (var name in names.Value) yield return (type, name);
        if (_cluster.Value) yield return (AclResourceType.Cluster, AclMatching.ClusterName);
    }

    /// <summary>Returns filters for the named resources and principals. Without names, the filter selects all ACLs.</summary>
    public List<AclFilter> Filters(params string[] principals)
    {
        var pattern = Pattern;
        var resources = All().Select(resource => AclFilter.All with
        {
            ResourceTypeFilter = resource.Type,
            ResourceNameFilter = resource.Name,
            PatternTypeFilter = resource.Type == AclResourceType.Cluster ? AclPatternType.Literal : pattern,
        }).DefaultIfEmpty(AclFilter.All);
        return [.. resources.SelectMany(_ => principals.DefaultIfEmpty(), (resource, name) => resource with { PrincipalFilter = name })];
    }

    /// <summary>Finds <c>DescribeConfigs</c> also by <c>describe_configs</c>, as Kafka's script does.</summary>
    public static T Value<T>(string flag, string text)
        where T : struct, Enum =>
        Enum.TryParse<T>(text.Replace("_", ""), ignoreCase: true, out var value) && Enum.IsDefined(value) && !char.IsAsciiDigit(text[0])
            ? value
            : throw new UsageException($"{flag}: invalid value '{text}'. Expected one of {string.Join(", ", Enum.GetNames<T>().Skip(1))}");
}
