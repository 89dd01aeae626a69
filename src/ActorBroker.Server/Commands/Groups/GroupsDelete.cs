using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups delete</c>.</summary>
internal static class GroupsDelete
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var group = Names.OneOrMore("GROUP", "One group or several", "-g");
        var command = new Command("delete", "Delete consumer groups that have no members, and their offsets");
        var onlyShare = KafkaScripts.OnlyShare();
        command.Add(onlyShare);
        group.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var output = cluster.Output(parsed, io);
            foreach (var name in group.All(parsed))
            {
                if (parsed.GetValue(onlyShare) && await ShareGroupOffsets.DescribeAsync(new(client, name), cancellation) is null)
                    throw new KafkaException(ErrorCode.GroupIdNotFound, $"{name} is not a share group");
                await new GroupAdmin(client).DeleteAsync(name, cancellation);
                output.Result(new { group = name, deleted = true }, $"Deleted group {name}.");
            }
            return ExitCode.Ok;
        });
        return command;
    }
}
