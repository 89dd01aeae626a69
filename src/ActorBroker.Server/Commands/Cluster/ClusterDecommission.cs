using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster decommission</c></summary>
internal static class ClusterDecommission
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var id = new Argument<int>("ID") { Description = "The broker's id" };
        var cancel = new Option<bool>("--cancel") { Description = "Cancel the decommission: replicas that have not moved yet stay on the broker" };
        var command = new Command("decommission", "Move all replicas away from a broker and place no new ones there, so that it can be stopped")
        {
            id, cancel,
        };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var (broker, isCancelled) = (parsed.GetValue(id), parsed.GetValue(cancel));
            var moving = await new ClusterAdmin(client).DecommissionAsync(new BrokerId(broker), isCancelled, cancellation);
            cluster.Output(parsed, io).Result(
                new { broker, movingPartitions = moving },
                isCancelled ? $"The decommission of broker {broker} is cancelled. Replicas that have moved already stay where they are."
                : moving == 0
                    ? $"Broker {broker} has no replicas: it can be stopped."
                    : $"{moving} replicas are moving away from broker {broker}. Stop it when topics reassign --list shows none of them.");
            return ExitCode.Ok;
        });
        return command;
    }
}
