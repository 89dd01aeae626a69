using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics delete</c></summary>
internal static class TopicsDelete
{
    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var topic = Names.OneOrMore("TOPIC", "One topic or several, also separated by commas");
        var ifExists = new Option<bool>("--if-exists") { Description = "Do nothing if the topic does not exist" };
        var command = new Command("delete", "Delete topics and all their records") { ifExists };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var output = cluster.Output(parsed, io);
            foreach (var name in topic.SplitAtCommas(parsed))
            {
                try
                {
                    await new TopicAdmin(client).DeleteAsync(name, cancellation);
                    output.Result(new { topic = name, deleted = true }, $"Deleted topic {name}.");
                }
                catch (TopicNotFoundException e) when (parsed.GetValue(ifExists))
                {
                    output.Result(new { topic = name, deleted = false }, $"{e.Message}.");
                }
            }
            return ExitCode.Ok;
        });
        return command;
    }
}
