using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster unregister</c>, like that of kafka-cluster.</summary>
internal static class ClusterUnregister
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var id = new Argument<int?>("ID") { Description = "The broker's id", Arity = ArgumentArity.ZeroOrOne };
        var flag = new Option<int?>("--id", "-i") { Description = "The same as ID, as in Kafka's script", HelpName = "ID" };
        var command = new Command("unregister", "Remove a broker that is gone for good and has no replicas") { id, flag };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (parsed.GetValue(id).HasValue == parsed.GetValue(flag).HasValue) throw new UsageException("Give one broker: unregister ID");
            var broker = (parsed.GetValue(id) ?? parsed.GetValue(flag))!.Value;
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            await new ClusterAdmin(client).UnregisterAsync(new BrokerId(broker), cancellation);
            cluster.Output(parsed, io).Result(new { broker, unregistered = true }, $"Broker {broker} is no longer registered.");
            return ExitCode.Ok;
        });
        return command;
    }
}
