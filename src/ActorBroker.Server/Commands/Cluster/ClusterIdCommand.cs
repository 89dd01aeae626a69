using System.CommandLine;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster cluster-id</c>, like that of kafka-cluster.</summary>
internal static class ClusterIdCommand
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var command = new Command("cluster-id", "Show the id of the cluster");
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var clusterId = (await new ClusterAdmin(client).DescribeAsync(cancellation)).ClusterId;
            cluster.Output(parsed, io).Result(new { clusterId }, $"Cluster ID: {clusterId}");
            return ExitCode.Ok;
        });
        return command;
    }
}
