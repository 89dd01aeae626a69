using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>sinks</c>: the broker sends the records of a topic to an HTTP server or into files.</summary>
internal static class SinksCommands
{
    /// <summary>From version 10 on, OffsetFetch has topic ids instead of names.</summary>
    private const short MaxOffsetFetchVersion = 9;

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "create", "Create a sink, which starts at the oldest record of its topic");
        var topic = command.Flag<string>("--topic, -t", "The topic whose records the sink sends", "TOPIC", required: true);
        (string Key, Flag<string?> Flag)[] options =
        [
            Option(Sink.UrlKey, "Post the records to this address, which sinks.http.allowed.origins of the brokers must allow", "URL"),
            Option(Sink.FormatKey, "Write the records into files below sinks.files.dir of the brokers", "jsonl|parquet"),
            Option(Sink.RecordsKey, "Most records in a batch; default: 500 for HTTP, 100000 for files"),
            Option(Sink.BytesKey, "A batch ends when it has this many bytes; default: 1 MiB for HTTP, 16 MiB for files"),
            Option(Sink.LingerKey, "How long a batch waits for more records; default: 100 for HTTP, 60000 for files"),
            Option(Sink.TimeoutKey, "HTTP: how long the sink waits for an answer; default: 30000"),
            Option(Sink.DeadLettersKey, "HTTP: the topic for records that the server refuses; without it, the sink waits", "TOPIC"),
            Option(Sink.AttemptsKey, "HTTP: records become dead letters after this many failed requests; default: no limit"),
        ];
        var name = Names.One(command, "SINK", "Its name, of a-z, 0-9, - and _");
        return command.Runs(async (client, output, cancellation) =>
        {
            var text = Sink.TextOf(
                name.Required, options.Where(o => o.Flag.IsGiven).Select(o => KeyValuePair.Create(o.Key, o.Flag.Value ?? "")));
            if (Sink.Read(text, out var sink) is { } problem) throw new UsageException(problem);
            await ChangeAsync(client, topic.Value, ConfigOperation.Append, text, cancellation);
            output.Result(new { sink = sink!.Name, created = true }, $"Created sink {sink.Name}.");
        });

        (string, Flag<string?>) Option(string key, string description, string valueName = "N") =>
            (key, command.Flag<string?>($"--{key.Replace('.', '-')}", description, valueName));
    }

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List all sinks with their lag");
        return command.Runs(async (client, output, cancellation) =>
        {
            List<object?[]> rows = [];
            foreach (var (topic, _, sink) in await AllAsync(client, cancellation))
            {
                try
                {
                    var partitions = await PartitionsAsync(client, topic, sink, cancellation);
                    var state = partitions.Exists(p => p.Problem is not null) ? "failing"
                        : partitions.Exists(p => p.Lag is null) ? "starting"
                        : partitions.Exists(p => p.Lag!.LogEnd is null) ? "offline"
                        : "running";
                    var lags = partitions.ConvertAll(p => p.Lag?.Records);
                    rows.Add([sink.Name, topic, TargetOf(sink), state, lags.Contains(null) ? null : lags.Sum()]);
                }
                catch (KafkaException e) when (e.Code == ErrorCode.GroupAuthorizationFailed)
                {
                    rows.Add([sink.Name, topic, TargetOf(sink), null, null]); // The user may see the topic's configs, but not the group.
                }
            }
            output.Rows(["SINK", "TOPIC", "TARGET", "STATE", "LAG"], rows);
        });
    }

    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show the options of a sink, and its lag and problem in each partition");
        var name = Names.One(command, "SINK", "Its name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var (topic, text, sink) = await FindAsync(client, name.Required, cancellation);
            var options = Sink.OptionsIn(text).ToDictionary(o => o.Key, o => o.Key == Sink.UrlKey ? TargetOf(sink) : o.Value);
            var partitions = (await PartitionsAsync(client, topic, sink, cancellation)).Select(p => new
            {
                Partition = p.Index,
                Offset = p.Lag?.Current?.Value,
                End = p.Lag?.LogEnd?.Value,
                Lag = p.Lag?.Records,
                LagSeconds = (long?)p.Lag?.Time?.TotalSeconds,
                p.Problem,
            });
            if (output.IsJson)
            {
                output.Json(new { sink = sink.Name, topic, group = sink.Group, options, partitions });
                return;
            }
            output.Fields(
                "", [("Sink", sink.Name), ("Topic", topic), ("Group", sink.Group), .. options.Select(o => (o.Key, (object?)o.Value))]);
            output.Objects(["PARTITION", "OFFSET", "END", "LAG", "LAG-SECONDS", "PROBLEM"], partitions);
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a sink and its offsets, but not its files");
        var keep = command.Switch("--keep-offsets", "Keep the offsets, so that a new sink with this name continues there");
        var name = Names.One(command, "SINK", "Its name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var (topic, text, sink) = await FindAsync(client, name.Required, cancellation);
            await ChangeAsync(client, topic, ConfigOperation.Subtract, text, cancellation);
            var groups = new GroupAdmin(client);
            try
            {
                if (!keep.Value && await groups.ExistsAsync(sink.Group, cancellation)) await groups.DeleteAsync(sink.Group, cancellation);
            }
            catch (KafkaException e)
            {
                io.Warn($"The offsets of the sink stay until they expire, or until: actorbroker groups delete {sink.Group}. {e.Message}");
            }
            output.Result(new { sink = sink.Name, deleted = true }, $"Deleted sink {sink.Name}.");
        });
    }

    /// <summary>The output has no query, because a query may contain a token.</summary>
    private static string TargetOf(Sink sink) => sink.Url?.GetLeftPart(UriPartial.Path) ?? sink.Format!;

    /// <summary>Adds or removes one element, so that concurrent changes of other clients are kept.</summary>
    private static Task ChangeAsync(
        KafkaClient client, string topic, ConfigOperation operation, string text, CancellationToken cancellation) =>
        new ConfigAdmin(client).AlterAsync(ConfigResourceType.Topic, topic, [new(Sink.ConfigKey, operation, text)], cancellation);

    /// <summary>Returns the sinks of the topics whose configs the user may describe, in the order of their names.</summary>
    private static async Task<List<Found>> AllAsync(KafkaClient client, CancellationToken cancellation)
    {
        var topics = (await new TopicAdmin(client).AllAsync(cancellation)).Select(topic => topic.Name).OfType<string>();
        return
        [
            .. from topic in await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, [.. topics], cancellation)
               from config in topic.Value
               where config.Name == Sink.ConfigKey
               from text in ConfigRule.Elements(config.Value ?? "")
               orderby text
               select new Found(topic.Key, text, Sink.Of(text)),
        ];
    }

    private static async Task<Found> FindAsync(KafkaClient client, string name, CancellationToken cancellation) =>
        (await AllAsync(client, cancellation)).Find(found => found.Sink.Name == name)
        ?? throw new InvalidDataException($"There is no sink {name}");

    /// <summary>Returns all partitions of the topic. A partition has no lag until the sink has committed its first offset.</summary>
    private static async Task<List<(int Index, GroupLag? Lag, string? Problem)>> PartitionsAsync(
        KafkaClient client, string topic, Sink sink, CancellationToken cancellation)
    {
        var count = (await new TopicAdmin(client).ListAsync([topic], cancellation)).Response.Topics.Sum(t => t.Partitions.Length);
        var groups = await GroupsDescribe.ReadAsync(client, [sink.Group], areListed: true, needLags: true, cancellation);
        var lags = groups.SelectMany(group => group.Partitions).ToDictionary(lag => lag.Partition);
        var shared = groups.Exists(group => group.Group.Group.Members.Length > 0) ? SinkNote.SharedGroup(sink.Group) : null;
        var committed = await new GroupCoordinator(client, sink.Group).SendAsync(
            new OffsetFetchRequest([new(sink.Group, [new(topic, [.. Enumerable.Range(0, count)])])]),
            response => response.Groups[0].ErrorCode, cancellation, MaxOffsetFetchVersion);
        return
        [
            .. committed.Groups[0].Topics.SelectMany(t => t.Partitions).OrderBy(p => p.Index)
                .Select(p => (p.Index, lags.GetValueOrDefault(new(topic, p.Index)), shared ?? SinkNote.Read(p.Metadata)?.Problem)),
        ];
    }

    private sealed record Found(string Topic, string Text, Sink Sink);
}
