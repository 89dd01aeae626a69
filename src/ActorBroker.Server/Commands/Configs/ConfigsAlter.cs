using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>configs alter</c>, like kafka-configs --alter.</summary>
internal static class ConfigsAlter
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "alter", "Change topic, broker or group configs");
        var add = command.Flag<string[]>(
            "--add, --add-config, --config", "Configs to set, separated by commas; may be repeated", "KEY=VALUE,...");
        var file = command.Flag<string?>("--add-config-file", "File containing KEY=VALUE configs to set", "FILE");
        var delete = command.Flag<string[]>(
            "--delete, --delete-config", "Configs to reset to their defaults, separated by commas; may be repeated", "KEY,...");
        var target = new ConfigTarget(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var (type, name) = target.Parse();
            if (name is null && type != ConfigResourceType.Broker)
                throw new UsageException($"Specify the {ConfigTarget.NameOf(type)} name");
            name ??= "";
            var set = KeyValues.ReadFile(file.Value).Concat(KeyValues.Parse(add.Name, add.Value.SelectMany(SplitConfigs)));
            IncrementalAlterConfigsRequest.Config[] changes =
            [
                .. set.Select(c => new IncrementalAlterConfigsRequest.Config(c.Key, ConfigOperation.Set, c.Value)),
                .. delete.Value.SelectMany(keys => keys.Split(','))
                    .Select(key => new IncrementalAlterConfigsRequest.Config(key.Trim(), ConfigOperation.Delete, null)),
            ];
            if (changes.Length == 0) throw new UsageException($"Specify {add.Name} or {delete.Name}");

            await new ConfigAdmin(client).AlterAsync(type, name, changes, cancellation);
            var whose = name.Length == 0 ? "all brokers" : $"{ConfigTarget.NameOf(type)} {name}";
            output.Result(
                new { type = ConfigTarget.NameOf(type), name, altered = true }, $"Completed updating config for {whose}.");
        });
    }

    /// <summary>Splits <c>a=1,b=[x,y],c=x,y</c> into <c>a=1</c>, <c>b=x,y</c> and <c>c=x,y</c>. Kafka's script needs the brackets around a
    /// list; here a part without <c>=</c> continues the value before it, and within brackets each part does.</summary>
    internal static List<string> SplitConfigs(string text)
    {
        var configs = new List<string>();
        foreach (var part in text.Split(','))
            if (configs.Count > 0 && (!part.Contains('=', StringComparison.Ordinal) || IsOpen(configs[^1]))) configs[^1] += "," + part;
            else configs.Add(part);
        return configs.ConvertAll(config =>
            config.IndexOf("=[", StringComparison.Ordinal) is > 0 and var at && config[^1] == ']'
                ? config[..(at + 1)] + config[(at + 2)..^1]
                : config);

        static bool IsOpen(string config) => config.Contains("=[", StringComparison.Ordinal) && config[^1] != ']';
    }
}
