using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>Whose configs a command is about: <c>topic orders</c>, or the flags of kafka-configs.</summary>
internal sealed class ConfigTarget
{
    private static readonly Dictionary<string, ConfigResourceType> Types = new()
    {
        ["topic"] = ConfigResourceType.Topic,
        ["broker"] = ConfigResourceType.Broker,
        ["group"] = ConfigResourceType.Group,
        ["broker-logger"] = ConfigResourceType.BrokerLogger,
        ["client-metrics"] = ConfigResourceType.ClientMetrics,
    };

    private readonly Argument<string?> _type = new("TYPE")
    {
        Arity = ArgumentArity.ZeroOrOne,
        HelpName = "TYPE",
        Description = "topic, broker, group or broker-logger",
    };

    private readonly Argument<string?> _name = new("NAME")
    {
        Arity = ArgumentArity.ZeroOrOne,
        Description = "The topic, the group or the broker's id; for brokers the default is their common configuration",
    };

    private readonly Option<string?> _entityType = new("--entity-type") { Description = "The same as TYPE, as in Kafka's script" };
    private readonly Option<string?> _entityName = new("--entity-name") { Description = "The same as NAME, as in Kafka's script" };
    private readonly Option<bool> _entityDefault = new("--entity-default", "--broker-defaults")
    {
        Description = "The common configuration of all brokers",
    };

    private readonly Option<string?>[] _short =
        [.. Types.Keys.Select(type => new Option<string?>("--" + type) { Description = $"The same as {type} NAME", Hidden = true })];

    public void AddTo(Command command)
    {
        _type.CompletionSources.Add([.. Types.Keys]);
        command.Add(_type);
        command.Add(_name);
        command.Add(_entityType);
        command.Add(_entityName);
        command.Add(_entityDefault);
        foreach (var option in _short) command.Add(option);
    }

    /// <returns>The name is null if none is given, and empty for the common configuration of the brokers.</returns>
    /// <exception cref="UsageException">The type is missing or unknown.</exception>
    public (ConfigResourceType Type, string? Name) Parse(ParseResult parsed)
    {
        var isDefault = parsed.GetValue(_entityDefault);
        if (_short.FirstOrDefault(o => parsed.GetValue(o) is not null) is { } option)
            return (Types[option.Name[2..]], parsed.GetValue(option));
        var text = parsed.GetValue(_type) ?? parsed.GetValue(_entityType) ?? (isDefault ? "broker" : null);
        if (text is null) throw new UsageException($"Give the type: {string.Join(", ", Types.Keys)}");
        return Types.TryGetValue(text, out var type) || Types.TryGetValue(text.TrimEnd('s'), out type)
            ? (type, isDefault ? "" : parsed.GetValue(_name) ?? parsed.GetValue(_entityName))
            : throw new UsageException($"'{text}' has no configs; the types are {string.Join(", ", Types.Keys)}");
    }

    /// <summary>All names of a type. Brokers also have a common configuration, whose name is empty.</summary>
    public static async Task<List<string>> AllAsync(KafkaClient client, ConfigResourceType type, CancellationToken cancellation)
    {
        if (type == ConfigResourceType.Group) return [.. (await new GroupAdmin(client).ListAsync(cancellation)).Select(g => g.GroupId)];
        if (type == ConfigResourceType.Topic)
            return [.. (await new TopicAdmin(client).ListAsync(null, cancellation)).Response.Topics.Select(t => t.Name!)];
        var brokers = (await new ClusterAdmin(client).DescribeAsync(cancellation)).Brokers.Where(b => !b.IsFenced).Select(b => $"{b.BrokerId}");
        return type == ConfigResourceType.Broker ? ["", .. brokers] : [.. brokers];
    }

    public static string NameOf(ConfigResourceType type) => Types.First(t => t.Value == type).Key;
}
