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
        var cluster = new ClusterFlags();
        var target = new ConfigTarget();
        var all = new Option<bool>("--all") { Description = "Also configs that are not set for NAME itself, with their defaults" };
        var kafkaLines = KafkaScripts.Lines();
        var command = new Command("describe", "Show the configs that are set for a topic, a broker or a group, or for all of them");
        target.AddTo(command);
        command.Add(all);
        command.Add(kafkaLines);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (type, wanted) = target.Parse(parsed);
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var admin = new ConfigAdmin(client);
            var rows = new List<(string Name, DescribeConfigsResponse.Config Config)>();
            var output = cluster.Output(parsed, io);
            foreach (var name in wanted is null ? await ConfigTarget.AllAsync(client, type, cancellation) : [wanted])
            {
                var configs = (await admin.DescribeAsync(type, name, cancellation)).Where(c => parsed.GetValue(all) || IsOwn(type, name, c))
                    .ToList();
                rows.AddRange(configs.Select(c => (name, c)));
                if (!parsed.GetValue(kafkaLines) || output.IsJson) continue;
                output.Line($"{(parsed.GetValue(all) ? "All" : "Dynamic")} configs for "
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
            else if (!parsed.GetValue(kafkaLines))
                output.Table(Columns, rows.Select(r => new[] { r.Name, r.Config.Name, r.Config.Value, SourceOf(r.Config.ConfigSource) }));
            return ExitCode.Ok;
        });
        return command;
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
