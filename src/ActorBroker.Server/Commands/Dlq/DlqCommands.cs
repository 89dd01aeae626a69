using System.Collections.Concurrent;
using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq list</c> names the dead-letter topics, and <c>dlq show</c> prints their records with the reasons.</summary>
internal static class DlqCommands
{
    /// <summary>The list checks this many topics at the same time.</summary>
    private const int MaxParallel = 16;

    private static readonly string[] TopicColumns = ["TOPIC", "RECORDS", "SENT-BACK"];
    private static readonly string[] LetterColumns = ["PARTITION", "OFFSET", "FROM", "GROUP", "DELIVERIES", "KEY", "REASON"];

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", $"List the topics that have dead letters or {TopicConfigs.AcceptsDeadLetters}=true");
        return command.Runs(async (client, output, cancellation) =>
        {
            var topics = await new TopicAdmin(client).AllAsync(cancellation);
            string[] names = [.. topics.Where(t => !t.IsInternal).Select(t => t.Name).OfType<string>()];
            var found = new ConcurrentBag<string>(await DeadLetterTopics.AcceptingAsync(client, names, cancellation));
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
            await Parallel.ForEachAsync(names.Except(found).ToList(), parallel, async (name, token) =>
            {
                if (await DeadLetterTopics.HasLettersAsync(client, name, Warn, token)) found.Add(name);
            });
            var rows = new List<object?[]>();
            foreach (var name in found.Order(StringComparer.Ordinal))
            {
                var range = await TopicRange.OfAsync(client, name, cancellation);
                rows.Add([name, range.Size, range.Size - (await range.AfterAsync(DlqRedrive.Group, cancellation)).Size]);
            }
            output.Rows(TopicColumns, rows);
        });

        void Warn(string text)
        {
            lock (io) io.Warn(text);
        }
    }

    public static Command Show(CommandIo io)
    {
        var command = new ClusterVerb(io, "show", "Show the records of a dead-letter topic, and why they are there");
        var group = command.Flag<string?>("--group, -g", "Only records that this group has given up", "GROUP");
        var max = command.Flag<int>("--max-messages", "Show at most so many records", otherwise: () => 100);
        var topic = Names.One(command, "TOPIC", "The dead-letter topic", "-t");
        return command.Runs(async (client, output, cancellation) =>
        {
            var letters = new List<object?[]>();
            await foreach (var record in (await TopicRange.OfAsync(client, topic.Required, cancellation)).ReadAsync(cancellation))
            {
                if (group.Value is { } only && Header(DeadLetterNames.Group) != only) continue;
                letters.Add(
                [
                    record.Partition.Partition, record.Offset.Value,
                    $"{Header(DeadLetterNames.Topic)}-{Header(DeadLetterNames.Partition)}@{Header(DeadLetterNames.Offset)}",
                    Header(DeadLetterNames.Group),
                    int.TryParse(Header(DeadLetterNames.DeliveryCount), out var deliveries) ? deliveries : null,
                    ((RecordKey?)record.Key)?.ToString(), Header(DeadLetterNames.Message),
                ]);
                if (letters.Count >= max.Value) break;

                string? Header(string name) => DeadLetterTopics.HeaderOf(record, name);
            }
            output.Rows(LetterColumns, letters);
        });
    }
}
