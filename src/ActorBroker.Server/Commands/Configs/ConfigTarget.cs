using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The resource whose configs a command handles: <c>topic orders</c>, or the flags of kafka-configs.</summary>
internal sealed class ConfigTarget(Verb command)
{
    private static readonly Dictionary<string, ConfigResourceType> Types = new()
    {
        ["topic"] = ConfigResourceType.Topic,
        ["broker"] = ConfigResourceType.Broker,
        ["group"] = ConfigResourceType.Group,
        ["broker-logger"] = ConfigResourceType.BrokerLogger,
        ["client-metrics"] = ConfigResourceType.ClientMetrics,
    };

    private readonly Operand<string?> _type = TypeOf(command);

    private readonly Operand<string?> _name = command.Argument<string?>(
        "NAME",
        "The topic name, group ID or broker ID; omit the broker ID for the cluster-wide defaults",
        arity: ArgumentArity.ZeroOrOne);

    private readonly Flag<string?> _entityType = command.Flag<string?>("--entity-type",
        "Alternative to the TYPE argument, for compatibility with Kafka's script");
    private readonly Flag<string?> _entityName = command.Flag<string?>("--entity-name",
        "Alternative to the NAME argument, for compatibility with Kafka's script");
    private readonly Flag<bool> _entityDefault = command.Switch(
        "--entity-default, --broker-defaults", "Select the cluster-wide broker defaults");

    private readonly Flag<string?>[] _short =
        [.. Types.Keys.Select(type => command.Flag<string?>("--" + type, $"Equivalent to '{type} NAME'", hidden: true))];

    /// <returns>The name is null if none is given, and empty for the common configuration of the brokers.</returns>
    /// <exception cref="UsageException">The type is missing or unknown.</exception>
    public (ConfigResourceType Type, string? Name) Parse()
    {
        var isDefault = _entityDefault.Value;
        if (_short.FirstOrDefault(o => o.Value is not null) is { } option)
            return (Types[option.Name[2..]], option.Value);
        var text = _type.Value ?? _entityType.Value ?? (isDefault ? "broker" : null);
        if (text is null) throw new UsageException($"Specify an entity type: {string.Join(", ", Types.Keys)}");
        return Types.TryGetValue(text, out var type) || Types.TryGetValue(text.TrimEnd('s'), out type)
            ? (type, isDefault ? "" : _name.Value ?? _entityName.Value)
            : throw new UsageException($"Unknown entity type '{text}'. Expected one of {string.Join(", ", Types.Keys)}");
    }

    /// <summary>All names of a type. Brokers also have a common configuration, whose name is empty.</summary>
    public static async Task<List<string>> AllAsync(KafkaClient client, ConfigResourceType type, CancellationToken cancellation)
    {
        if (type == ConfigResourceType.Group)
        {
            var existing = (await new GroupAdmin(client).ListAsync(cancellation)).Select(g => g.GroupId);
            var configured = await new ConfigAdmin(client).ListConfiguredGroupsAsync(cancellation);
            return [.. existing.Union(configured, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        }
        if (type == ConfigResourceType.Topic)
            return [.. (await new TopicAdmin(client).AllAsync(cancellation)).Select(t => t.Name!)];
        var brokers = (await new ClusterAdmin(client).DescribeAsync(cancellation)).Brokers.Where(b => !b.IsFenced)
            .Select(b => $"{b.BrokerId}");
        return type == ConfigResourceType.Broker ? ["", .. brokers] : [.. brokers];
    }

    public static string NameOf(ConfigResourceType type) => Types.First(t => t.Value == type).Key;

    private static Operand<string?> TypeOf(Verb command)
    {
        var type = command.Argument<string?>("TYPE", "topic, broker, group or broker-logger", ArgumentArity.ZeroOrOne);
        type.HelpName = type.Name; // Otherwise the help would list the completions.
        type.CompletionSources.Add([.. Types.Keys]);
        return type;
    }
}
