using System.Collections.Concurrent;
using System.CommandLine;
using System.Text;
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
            var found = new ConcurrentBag<string>(await AcceptingAsync(client, names, cancellation));
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
            await Parallel.ForEachAsync(names.Except(found).ToList(), parallel, async (name, token) =>
            {
                if (await HasLettersAsync(io, client, name, token)) found.Add(name);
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

                string? Header(string name) => HeaderOf(record, name);
            }
            cluster.Output(parsed, io).Rows(LetterColumns, letters);
            return ExitCode.Ok;
        });
        return command;
    }

    /// <summary>Returns those of the topics to which share groups may send dead letters.</summary>
    public static async Task<List<string>> AcceptingAsync(KafkaClient client, string[] topics, CancellationToken cancellation)
    {
        var configs = await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, topics, cancellation);
        return [.. topics.Where(
            topic => configs.GetValueOrDefault(topic)?.Exists(c => c is { Name: TopicConfigs.AcceptsDeadLetters, Value: "true" }) is true)];
    }

    public static string? HeaderOf(ConsumedRecord record, string name) =>
        Array.FindLast(record.Headers, h => h.Key == name).Value is { } value ? Encoding.UTF8.GetString(value) : null;

    /// <summary>No config marks the dead-letter topics of programs. So the command reads the first and the last batch of one partition with
    /// records, which keeps its cost independent of a topic's size.</summary>
    private static async Task<bool> HasLettersAsync(CommandIo io, KafkaClient client, string topic, CancellationToken cancellation)
    {
        try
        {
            var led = TopicLookup.PartitionsOf(client, topic).FindAll(p => !client.Metadata.LeaderOf(p).IsNone);
            var range = await TopicRange.OfAsync(client, led, new(), cancellation);
            foreach (var partition in led.Where(p => range.Starts[p] < range.Ends[p]).Take(1))
                foreach (var offset in new[] { range.Starts[partition], range.Ends[partition] + -1 })
                {
                    using var batch = await RecordTimes.FetchAsync(client, partition, offset, maxBytes: 1, cancellation);
                    if (batch?.MoveNext() == true && HeaderOf(ConsumedRecord.Copy(batch), DeadLetterNames.Topic) is not null) return true;
                }
        }
        catch (Exception e) when (e is KafkaException or CorruptRecordException)
        {
            // A user who may not read a topic can't handle its dead letters either, so that needs no warning.
            if (e is not KafkaException { Code: ErrorCode.TopicAuthorizationFailed })
                lock (io) io.Warn($"{topic} may have dead letters, but can't be read: {e.Message}");
        }
        return false;
    }
}
