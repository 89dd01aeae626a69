using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The commands of <c>cluster</c> that list and remove brokers.</summary>
internal static class BrokerCommands
{
    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "brokers", "List brokers with their address, state, leader count and replica count");
        return command.Runs(async (client, output, cancellation) =>
        {
            var described = await new ClusterAdmin(client).DescribeAsync(cancellation);
            var partitions = (await new TopicAdmin(client).AllAsync(cancellation)).SelectMany(t => t.Partitions).ToList();
            var brokers = described.Brokers.OrderBy(b => b.BrokerId.Value);
            output.Objects(["ID", "ADDRESS", "RACK", "STATE", "LEADERS", "REPLICAS", "IN-SYNC"], brokers.Select(b => new
            {
                id = b.BrokerId.Value,
                address = $"{b.Host}:{b.Port}",
                rack = b.Rack,
                state = b.IsFenced ? "unreachable" : b.IsDraining ? "decommissioned" : "serving",
                leaders = partitions.Count(p => p.LeaderId == b.BrokerId),
                replicas = partitions.Count(p => p.ReplicaNodes.Contains(b.BrokerId)),
                inSync = partitions.Count(p => p.IsrNodes.Contains(b.BrokerId)),
            }));
        });
    }

    /// <summary><c>cluster ids</c> prints the ids of the brokers that serve clients, as ZooKeeper's shell prints
    /// <c>/brokers/ids</c>.</summary>
    public static Command Ids(CommandIo io)
    {
        var command = new ClusterVerb(io, "ids", "List the IDs of active brokers");
        return command.Runs(async (client, output, cancellation) =>
        {
            var described = await new ClusterAdmin(client).DescribeAsync(cancellation);
            var ids = described.Brokers.Where(b => !b.IsFenced).Select(b => b.BrokerId.Value).Order().ToList();
            output.Result(ids, $"[{string.Join(", ", ids)}]");
        });
    }

    /// <summary><c>cluster cluster-id</c>, like that of kafka-cluster.</summary>
    public static Command ClusterId(CommandIo io)
    {
        var command = new ClusterVerb(io, "cluster-id", "Show the cluster ID");
        return command.Runs(async (client, output, cancellation) =>
        {
            var clusterId = (await new ClusterAdmin(client).DescribeAsync(cancellation)).ClusterId;
            output.Result(new { clusterId }, $"Cluster ID: {clusterId}");
        });
    }

    public static Command Decommission(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "decommission", "Drain all replicas from a broker and stop assigning new ones to it, so that it can be shut down");
        var id = command.Argument<int>("ID", "The broker ID");
        var cancel = command.Switch(
            "--cancel", "Cancel decommissioning; unfinished moves are canceled unless the partition depends on the new replica");
        return command.Runs(async (client, output, cancellation) =>
        {
            var broker = id.Value;
            var isCancelled = cancel.Value;
            var moving = await new ClusterAdmin(client).DecommissionAsync(new BrokerId(broker), isCancelled, cancellation);
            output.Result(
                new { broker, movingPartitions = moving },
                isCancelled ? $"Canceled decommissioning of broker {broker}. Replicas that have already moved will not be moved back."
                : moving == 0
                    ? $"Broker {broker} has no replicas and can be stopped."
                    : $"Moving {Plural.Of(moving, "replica")} off broker {broker}. Wait until 'topics reassign --list' shows no remaining "
                        + "moves before stopping it.");
        });
    }

    /// <summary><c>cluster unregister</c>, like that of kafka-cluster.</summary>
    public static Command Unregister(CommandIo io)
    {
        var command = new ClusterVerb(io, "unregister", "Unregister a permanently retired broker that has no replicas");
        var id = command.Argument<int?>("ID", "The broker ID", arity: ArgumentArity.ZeroOrOne);
        var flag = command.Flag<int?>("--id, -i", "Alternative to the ID argument, for compatibility with Kafka's script", "ID");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (id.Value.HasValue == flag.Value.HasValue) throw new UsageException("Specify exactly one broker: unregister ID");
            var broker = (id.Value ?? flag.Value)!.Value;
            await new ClusterAdmin(client).UnregisterAsync(new BrokerId(broker), cancellation);
            output.Result(new { broker, unregistered = true }, $"Broker {broker} is no longer registered.");
        });
    }
}
