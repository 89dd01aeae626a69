using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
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
        var options = new SinkFlags(command);
        var name = Names.One(command, "SINK", "Its name, of a-z, 0-9, - and _");
        return command.Runs(async (client, output, cancellation) =>
        {
            await ChangeAsync(client, SinkOperation.Create, name.Required, topic.Value, options.Given.ToDictionary(), cancellation);
            output.Result(new { sink = name.Required, created = true }, $"Created sink {name.Required}.");
        });
    }

    public static Command Alter(CommandIo io)
    {
        var command = new ClusterVerb(io, "alter", "Change the options of a sink, which continues at its position");
        var changes = new SinkFlags(command);
        var reset = command.Flag<string[]>("--reset", "An option that returns to its default; may be repeated", "KEY");
        var name = Names.One(command, "SINK", "Its name");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!changes.Given.Any() && reset.Value.Length == 0) throw new UsageException($"Give an option to change, or {reset.Name}");
            var (topic, options, sink) = await FindAsync(client, name.Required, cancellation);
            foreach (var key in reset.Value)
                if (!options.Remove(key)) throw new UsageException($"Sink '{sink.Name}' does not set the option '{key}'");
            foreach (var (key, value) in changes.Given) options[key] = value;
            await ChangeAsync(client, SinkOperation.Update, sink.Name, topic, options, cancellation);
            output.Result(new { sink = sink.Name, altered = true }, $"Altered sink {sink.Name}.");
        });
    }

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List all sinks with their lag");
        return command.Runs(async (client, output, cancellation) =>
        {
            List<object?[]> rows = [];
            foreach (var (topic, _, sink) in (await new SinkAdmin(client).ListAsync(cancellation)).Select(Read))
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
            var (topic, options, sink) = await FindAsync(client, name.Required, cancellation);
            if (sink.Url is not null) options[Sink.UrlKey] = TargetOf(sink);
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
            var (topic, _, sink) = await FindAsync(client, name.Required, cancellation);
            await new SinkAdmin(client).AlterAsync(new(SinkOperation.Delete, sink.Name, topic, Options: []), cancellation);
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

    private static Task ChangeAsync(
        KafkaClient client, SinkOperation operation, string name, string topic, Dictionary<string, string> options,
        CancellationToken cancellation)
    {
        if (Sink.Read(name, options, out _) is { } problem) throw new UsageException(problem);
        var request = new AlterSinkRequest(operation, name, topic, [.. options.Select(option => new SinkOption(option.Key, option.Value))]);
        return new SinkAdmin(client).AlterAsync(request, cancellation);
    }

    private static async Task<Found> FindAsync(KafkaClient client, string name, CancellationToken cancellation) =>
        Read(await new SinkAdmin(client).FindAsync(name, cancellation));

    private static Found Read(DescribeSinksResponse.Sink described)
    {
        var options = described.Options.ToDictionary(option => option.Key, option => option.Value);
        return Sink.Read(described.Name, options, out var sink) is { } problem
            ? throw new InvalidDataException(problem)
            : new(described.Topic, options, sink!);
    }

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

    private sealed record Found(string Topic, Dictionary<string, string> Options, Sink Sink);
}
