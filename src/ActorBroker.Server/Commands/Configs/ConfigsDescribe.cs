using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>configs describe</c>, like kafka-configs --describe.</summary>
internal static class ConfigsDescribe
{
    private static readonly string[] Columns = ["NAME", "CONFIG", "VALUE", "SOURCE"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show config overrides for topics, brokers or groups");
        var target = new ConfigTarget(command);
        var all = command.Switch("--all", "Include inherited and default values");
        var kafkaLines = KafkaScripts.Lines(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var (type, wanted) = target.Parse();
            var admin = new ConfigAdmin(client);
            var rows = new List<(string Name, DescribeConfigsResponse.Config Config)>();
            foreach (var name in wanted is null ? await ConfigTarget.AllAsync(client, type, cancellation) : [wanted])
            {
                var configs = (await admin.DescribeAsync(type, name, cancellation)).Where(c => all.Value || IsOwn(type, name, c))
                    .ToList();
                rows.AddRange(configs.Select(c => (name, c)));
                if (!kafkaLines.Value || output.IsJson) continue;
                output.Line($"{(all.Value ? "All" : "Dynamic")} configs for "
                    + (name.Length == 0 ? "the default broker are:" : $"{ConfigTarget.NameOf(type)} {name} are:"));
                foreach (var c in configs)
                    output.Line($"  {c.Name}={c.Value ?? "null"} sensitive={(c.IsSensitive ? "true" : "false")} "
                        + $"synonyms={{{string.Join(", ", c.Synonyms.Select(s => $"{SourceOf(s.Source)}:{s.Name}={s.Value}"))}}}");
            }
            if (output.IsJson)
                output.Json(rows.Select(r => new
                {
                    type = ConfigTarget.NameOf(type),
                    name = r.Name,
                    config = r.Config.Name,
                    value = r.Config.Value,
                    source = SourceOf(r.Config.ConfigSource),
                    isReadOnly = r.Config.ReadOnly,
                    documentation = r.Config.Documentation,
                }));
            else if (!kafkaLines.Value)
                output.Table(Columns, rows.Select(r => new[] { r.Name, r.Config.Name, r.Config.Value, SourceOf(r.Config.ConfigSource) }));
        });
    }

    private static bool IsOwn(ConfigResourceType type, string name, DescribeConfigsResponse.Config config) => config.ConfigSource switch
    {
        ConfigSource.DynamicBrokerConfig => type == ConfigResourceType.Broker && name.Length > 0,
        ConfigSource.DynamicDefaultBrokerConfig => type == ConfigResourceType.Broker && name.Length == 0,
        ConfigSource.StaticBrokerConfig or ConfigSource.DefaultConfig => type == ConfigResourceType.BrokerLogger,
        _ => true,
    };

    /// <summary>Kafka's name of the source.</summary>
    private static string SourceOf(ConfigSource source) => source switch
    {
        ConfigSource.TopicConfig => "DYNAMIC_TOPIC_CONFIG",
        ConfigSource.DynamicBrokerConfig => "DYNAMIC_BROKER_CONFIG",
        ConfigSource.DynamicDefaultBrokerConfig => "DYNAMIC_DEFAULT_BROKER_CONFIG",
        ConfigSource.StaticBrokerConfig => "STATIC_BROKER_CONFIG",
        ConfigSource.DefaultConfig => "DEFAULT_CONFIG",
        ConfigSource.DynamicBrokerLoggerConfig => "DYNAMIC_BROKER_LOGGER_CONFIG",
        ConfigSource.ClientMetricsConfig => "DYNAMIC_CLIENT_METRICS_CONFIG",
        ConfigSource.GroupConfig => "DYNAMIC_GROUP_CONFIG",
        _ => "UNKNOWN",
    };
}
