using System.CommandLine;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster ids</c>: the ids of the brokers that serve clients, as ZooKeeper's shell prints <c>/brokers/ids</c>.</summary>
internal static class ClusterIds
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var command = new Command("ids", "List the ids of the brokers that serve clients");
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var described = await new ClusterAdmin(client).DescribeAsync(cancellation);
            var ids = described.Brokers.Where(b => !b.IsFenced).Select(b => b.BrokerId.Value).Order().ToList();
            cluster.Output(parsed, io).Result(ids, $"[{string.Join(", ", ids)}]");
            return ExitCode.Ok;
        });
        return command;
    }
}
