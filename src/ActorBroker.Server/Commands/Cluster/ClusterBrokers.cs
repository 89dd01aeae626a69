using System.CommandLine;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster brokers</c></summary>
internal static class ClusterBrokers
{
    private static readonly string[] Columns = ["ID", "ADDRESS", "RACK", "STATE", "LEADERS", "REPLICAS", "IN-SYNC"];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var command = new Command("brokers", "List the brokers with their addresses, states and numbers of leaders and replicas");
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var described = await new ClusterAdmin(client).DescribeAsync(cancellation);
            var metadata = await new TopicAdmin(client).ListAsync(null, cancellation);
            var partitions = metadata.Response.Topics.SelectMany(t => t.Partitions).ToList();
            var rows = described.Brokers.OrderBy(b => b.BrokerId.Value).Select(b => new
            {
                id = b.BrokerId.Value,
                address = $"{b.Host}:{b.Port}",
                rack = b.Rack,
                state = b.IsFenced ? "unreachable" : b.IsDraining ? "decommissioned" : "serving",
                leaders = partitions.Count(p => p.LeaderId == b.BrokerId),
                replicas = partitions.Count(p => p.ReplicaNodes.Contains(b.BrokerId)),
                inSync = partitions.Count(p => p.IsrNodes.Contains(b.BrokerId)),
            }).ToList();
            var output = cluster.Output(parsed, io);
            if (output.IsJson) output.Json(rows);
            else output.Table(Columns, rows.Select(r => new object?[]
            {
                r.id, r.address, r.rack, r.state, r.leaders, r.replicas, r.inSync,
            }));
            return ExitCode.Ok;
        });
        return command;
    }
}
