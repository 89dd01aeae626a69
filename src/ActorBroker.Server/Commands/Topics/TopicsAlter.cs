using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics alter</c></summary>
internal static class TopicsAlter
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var topic = Names.One("TOPIC", "The topic's name");
        var partitions = new Option<int?>("--partitions")
        {
            Description = "New number of partitions, which can only grow",
        };
        var configs = new ConfigFlags();
        var command = new Command("alter", "Add partitions to a topic, or change its configuration") { partitions };
        topic.AddTo(command);
        configs.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = topic.Single(parsed)!;
            var changes = configs.Changes(parsed);
            if (parsed.GetValue(partitions) is null && changes.Length == 0)
                throw new UsageException("Give --partitions, --config or --delete-config");

            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            if (parsed.GetValue(partitions) is { } count) await new TopicAdmin(client).AddPartitionsAsync(name, count, cancellation);
            if (changes.Length > 0) await new ConfigAdmin(client).AlterAsync(ConfigResourceType.Topic, name, changes, cancellation);
            cluster.Output(parsed, io).Result(new { topic = name, altered = true }, $"Altered topic {name}.");
            return ExitCode.Ok;
        });
        return command;
    }
}
