using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary><c>sinks</c>: the broker sends the records of a topic to an HTTP server or into files.</summary>
internal static class SinksCommands
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "create", "Create a sink, starting from the earliest record in its topic");
        var topic = command.Flag<string>("--topic, -t", "The source topic", "TOPIC", required: true);
        var options = new SinkFlags(command);
        var name = Names.One(command, "SINK", "The sink name; may contain a-z, 0-9, - and _");
        return command.Runs(async (client, output, cancellation) =>
        {
            await ChangeAsync(client, SinkOperation.Create, name.Required, topic.Value, options.Given.ToDictionary(), cancellation);
            await options.WarnOfMissingSubjectsAsync(io, client, cancellation);
            output.Result(new { sink = name.Required, created = true }, $"Created sink {name.Required}.");
        });
    }

    public static Command Alter(CommandIo io)
    {
        var command = new ClusterVerb(io, "alter", "Change a sink's options without resetting its position");
        var changes = new SinkFlags(command);
        var reset = command.Flag<string[]>("--reset", "An option to reset to its default; may be repeated", "KEY");
        var name = Names.One(command, "SINK", "The sink name");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!changes.Given.Any() && reset.Value.Length == 0) throw new UsageException($"Specify an option to change, or {reset.Name}");
            var (topic, options, sink) = await FindAsync(client, name.Required, cancellation);
            foreach (var key in reset.Value)
                if (!options.Remove(key)) throw new UsageException($"Option '{key}' is not set on sink '{sink.Name}'");
            foreach (var (key, value) in changes.Given) options[key] = value;
            await ChangeAsync(client, SinkOperation.Update, sink.Name, topic, options, cancellation);
            await changes.WarnOfMissingSubjectsAsync(io, client, cancellation);
            output.Result(new { sink = sink.Name, altered = true }, $"Altered sink {sink.Name}.");
        });
    }

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List all sinks with their lag");
        return command.Runs(async (client, output, cancellation) =>
        {
            List<object?[]> rows = [];
            var positions = await PositionsAsync(client, topic: null, io, cancellation);
            foreach (var (topic, _, sink) in (await new SinkAdmin(client).ListAsync(cancellation)).Select(Read))
            {
                var partitions = await PartitionsAsync(client, topic, positions[sink.Name], io, cancellation);
                var state = partitions.Exists(p => p.Problem is not null) ? "failing"
                    : partitions.Exists(p => p.State is null) ? "starting"
                    : partitions.Exists(p => p.State?.LogEnd is null) ? "offline"
                    : "running";
                var lags = partitions.ConvertAll(p => p.State?.Lag.Records);
                rows.Add([sink.Name, topic, TargetOf(sink), state, lags.Contains(null) ? null : lags.Sum()]);
            }
            output.Rows(["SINK", "TOPIC", "TARGET", "STATE", "LAG"], rows);
        });
    }

    public static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show a sink's options, and its lag and errors by partition");
        var name = Names.One(command, "SINK", "The sink name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var (topic, options, sink) = await FindAsync(client, name.Required, cancellation);
            if (sink.Url is not null) options[Sink.UrlKey] = TargetOf(sink);
            var positions = await PositionsAsync(client, topic, io, cancellation);
            var partitions = (await PartitionsAsync(client, topic, positions[sink.Name], io, cancellation)).Select(p => new
            {
                Partition = p.Index,
                Offset = p.State?.Position,
                End = p.State?.LogEnd,
                Lag = p.State?.Lag.Records,
                LagSeconds = (long?)p.State?.Lag.Seconds,
                p.Problem,
            });
            if (output.IsJson)
            {
                output.Json(new { sink = sink.Name, topic, options, partitions });
                return;
            }
            output.Fields("", [("Sink", sink.Name), ("Topic", topic), .. options.Select(o => (o.Key, (object?)o.Value))]);
            output.Objects(["PARTITION", "OFFSET", "END", "LAG", "LAG-SECONDS", "PROBLEM"], partitions);
        });
    }

    public static Command ResetOffsets(CommandIo io) => PositionsCommands.ResetOffsets(
        io, OwnerKind.Sink, async (client, name, cancellation) => (await FindAsync(client, name, cancellation)).Topic);

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete a sink and its position, but not its files");
        var name = Names.One(command, "SINK", "The sink name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var (topic, _, sink) = await FindAsync(client, name.Required, cancellation);
            await new SinkAdmin(client).AlterAsync(new(SinkOperation.Delete, sink.Name, topic, Options: []), cancellation);
            output.Result(new { sink = sink.Name, deleted = true }, $"Deleted sink {sink.Name}.");
        });
    }

    /// <summary>The output has no query, because a query may contain a token.</summary>
    private static string TargetOf(Sink sink) => sink.Url?.GetLeftPart(UriPartial.Path) ?? sink.Bucket?.ToString() ?? sink.Format!;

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

    /// <summary>Returns the positions of sinks, by the name of the sink.</summary>
    private static async Task<ILookup<string, DescribedPosition>> PositionsAsync(
        KafkaClient client, string? topic, CommandIo io, CancellationToken cancellation) =>
        (await PositionsCommands.ReadAsync(client, topic, io, cancellation)).Where(p => p.Kind is OwnerKind.Sink).ToLookup(p => p.Owner);

    /// <summary>Returns all partitions of the topic. A partition has no lag until the sink has stored its first position.</summary>
    private static async Task<List<(int Index, PartitionLag? State, string? Problem)>> PartitionsAsync(
        KafkaClient client, string topic, IEnumerable<DescribedPosition> positions, CommandIo io, CancellationToken cancellation)
    {
        var count = (await new TopicAdmin(client).ListAsync([topic], cancellation)).Response.Topics.Sum(t => t.Partitions.Length);
        var known = (await PositionsCommands.WithLagsAsync(client, positions, io, cancellation))
            .ToDictionary(each => each.Position.Partition);
        return
        [
            .. Enumerable.Range(0, count).Select<int, (int, PartitionLag?, string?)>(
                index => known.TryGetValue(index, out var each) ? (index, each.State, each.Position.Problem) : (index, null, null)),
        ];
    }

    private sealed record Found(string Topic, Dictionary<string, string> Options, Sink Sink);
}
