using System.CommandLine;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Configs;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq list</c> names the topics and queues with dead letters.</summary>
internal static class DlqList
{
    private static readonly string[] Columns = ["TOPIC", "RECORDS", "SENT-BACK"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "list", $"List topics and queues that contain dead letters or are configured with {TopicConfigs.AcceptsDeadLetters}=true");
        return command.Runs(async (client, output, cancellation) =>
        {
            var sources = await DeadLetterSource.FindAsync(client, DeadLetterSource.WarningsTo(io), cancellation);
            var rows = await DeadLetterSource.ReadEachAsync(sources, (source, token) => RowOfAsync(client, source, token), cancellation);
            output.Rows(Columns, rows);
        });
    }

    private static async Task<object?[]> RowOfAsync(KafkaClient client, DeadLetterSource source, CancellationToken cancellation)
    {
        if (source.Queue is not null) return [source.DisplayName, source.Messages, null];
        var deadLetters = await TopicDeadLetters.OpenAsync(client, source.Name, cancellation);
        return [source.Name, deadLetters.Log.Size, deadLetters.Log.Size - deadLetters.CountPending()];
    }
}
