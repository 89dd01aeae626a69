using System.Collections.Concurrent;
using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq list</c> names the dead-letter topics, and <c>dlq show</c> prints their records with the reasons.</summary>
internal static class DlqCommands
{
    /// <summary>The list looks into this many topics at the same time.</summary>
    private const int MaxParallel = 16;

    private static readonly string[] TopicColumns = ["TOPIC", "RECORDS", "SENT-BACK"];
    private static readonly string[] LetterColumns = ["PARTITION", "OFFSET", "FROM", "GROUP", "DELIVERIES", "KEY", "REASON"];

    public static Command List(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var command = new Command("list", $"List the topics that have dead letters or {TopicConfigs.AcceptsDeadLetters}=true");
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var metadata = await new TopicAdmin(client).ListAsync(null, cancellation);
            string[] names = [.. metadata.Response.Topics.Where(t => !t.IsInternal).Select(t => t.Name).OfType<string>()];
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
            cluster.Output(parsed, io).Rows(TopicColumns, rows);
            return ExitCode.Ok;
        });
        return command;

        void Warn(string text)
        {
            lock (io) io.Warn(text);
        }
    }

    public static Command Show(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var topic = Names.One("TOPIC", "The dead-letter topic", "-t");
        var group = new Option<string?>("--group", "-g") { Description = "Only records that this share group has given up", HelpName = "GROUP" };
        var max = new Option<int>("--max-messages") { Description = "Show at most so many records", DefaultValueFactory = _ => 100 };
        var command = new Command("show", "Show the records of a dead-letter topic, and why they are there") { group, max };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var letters = new List<object?[]>();
            await foreach (var record in (await TopicRange.OfAsync(client, topic.Single(parsed)!, cancellation)).ReadAsync(cancellation))
            {
                if (parsed.GetValue(group) is { } only && Header(DeadLetterNames.Group) != only) continue;
                letters.Add(
                [
                    record.Partition.Partition, record.Offset.Value,
                    $"{Header(DeadLetterNames.Topic)}-{Header(DeadLetterNames.Partition)}@{Header(DeadLetterNames.Offset)}",
                    Header(DeadLetterNames.Group),
                    int.TryParse(Header(DeadLetterNames.DeliveryCount), out var deliveries) ? deliveries : null,
                    ((RecordKey?)record.Key)?.ToString(), Header(DeadLetterNames.Message),
                ]);
                if (letters.Count >= parsed.GetValue(max)) break;

                string? Header(string name) => DeadLetterTopics.HeaderOf(record, name);
            }
            cluster.Output(parsed, io).Rows(LetterColumns, letters);
            return ExitCode.Ok;
        });
        return command;
    }
}
