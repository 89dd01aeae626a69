using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>configs alter</c>, like kafka-configs --alter.</summary>
internal static class ConfigsAlter
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var target = new ConfigTarget();
        var add = new Option<string[]>("--add", "--add-config", "--config")
        {
            Description = "Configs to set, separated by commas; may be repeated",
            HelpName = "KEY=VALUE,...",
        };
        var file = new Option<string?>("--add-config-file") { Description = "A file of configs to set, KEY=VALUE", HelpName = "FILE" };
        var delete = new Option<string[]>("--delete", "--delete-config")
        {
            Description = "Configs to reset to their defaults, separated by commas; may be repeated",
            HelpName = "KEY,...",
        };
        var command = new Command("alter", "Change configs of a topic, a broker or a group") { add, file, delete };
        target.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var (type, name) = target.Parse(parsed);
            if (name is null && type != ConfigResourceType.Broker) throw new UsageException($"Give the name of the {ConfigTarget.NameOf(type)}");
            name ??= "";
            var set = (parsed.GetValue(file) is { } path ? KeyValues.ReadFile(path) : [])
                .Concat(KeyValues.Parse(add.Name, (parsed.GetValue(add) ?? []).SelectMany(SplitConfigs)));
            IncrementalAlterConfigsRequest.Config[] changes =
            [
                .. set.Select(c => new IncrementalAlterConfigsRequest.Config(c.Key, ConfigOperation.Set, c.Value)),
                .. (parsed.GetValue(delete) ?? []).SelectMany(keys => keys.Split(','))
                    .Select(key => new IncrementalAlterConfigsRequest.Config(key.Trim(), ConfigOperation.Delete, null)),
            ];
            if (changes.Length == 0) throw new UsageException($"Give {add.Name} or {delete.Name}");

            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new ConfigAdmin(client).AlterAsync(type, name, changes, cancellation);
            var whose = name.Length == 0 ? "all brokers" : $"{ConfigTarget.NameOf(type)} {name}";
            cluster.Output(parsed, io).Result(
                new { type = ConfigTarget.NameOf(type), name, altered = true }, $"Completed updating config for {whose}.");
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Splits <c>a=1,b=[x,y],c=x,y</c> into <c>a=1</c>, <c>b=x,y</c> and <c>c=x,y</c>. Kafka's script needs the brackets around a list; here
    /// a part without <c>=</c> continues the value before it, and within brackets each part does.</summary>
    internal static List<string> SplitConfigs(string text)
    {
        var configs = new List<string>();
        foreach (var part in text.Split(','))
            if (configs.Count > 0 && (!part.Contains('=', StringComparison.Ordinal) || IsOpen(configs[^1]))) configs[^1] += "," + part;
            else configs.Add(part);
        return configs.ConvertAll(config =>
            config.IndexOf("=[", StringComparison.Ordinal) is > 0 and var at && config[^1] == ']' ? config[..(at + 1)] + config[(at + 2)..^1] : config);

        static bool IsOpen(string config) => config.Contains("=[", StringComparison.Ordinal) && config[^1] != ']';
    }
}
