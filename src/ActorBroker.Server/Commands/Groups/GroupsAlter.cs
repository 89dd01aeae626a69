using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups alter</c>.</summary>
internal static class GroupsAlter
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var configs = new ConfigFlags();
        var group = Names.One("GROUP", "The group, which may still have no members", "-g");
        var command = new Command("alter", "Change the configuration of a consumer group");
        group.AddTo(command);
        configs.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var changes = configs.Changes(parsed);
            if (changes.Length == 0) throw new UsageException("Give --config or --delete-config");
            var name = group.Single(parsed)!;
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new ConfigAdmin(client).AlterAsync(ConfigResourceType.Group, name, changes, cancellation);
            if (!await new GroupAdmin(client).ExistsAsync(name, cancellation))
                io.Warn($"There is no group {name} yet. The configs apply when its first member joins.");
            cluster.Output(parsed, io).Result(new { group = name, altered = true }, $"Altered group {name}.");
            return ExitCode.Ok;
        });
        return command;
    }
}
