using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>log-dirs describe</c>, like kafka-log-dirs, and <c>log-dirs move</c>.</summary>
internal static class LogDirsCommand
{
    private static readonly string[] Columns = ["BROKER", "LOG-DIR", "STATE", "PARTITIONS", "SIZE", "FREE"];

    public static Command Create(CommandIo io) =>
        new("log-dirs", "Show the data directories of the brokers, and move replicas between them") { Describe(io), Move(io) };

    private static Command Move(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var topic = Names.One("TOPIC", "The topic's name");
        var partition = new Option<int?>("--partition") { Description = "One partition of the topic; default: all that the broker has" };
        var broker = new Option<int>("--broker") { Description = "The broker that has the replicas", HelpName = "ID", Required = true };
        var to = new Option<string>("--to")
        {
            Description = "The new data directory, as log-dirs describe shows it. The present one cancels a move",
            HelpName = "DIR",
            Required = true,
        };
        var wait = new Option<bool>("--wait") { Description = "Wait until the replicas are there" };
        var command = new Command("move", "Move replicas to another data directory of their broker, while they serve")
        {
            partition, broker, to, wait,
        };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var (name, id, directory) = (topic.Single(parsed)!, new BrokerId(parsed.GetValue(broker)), parsed.GetValue(to)!);
            if (!Path.IsPathRooted(directory))
                throw new UsageException($"--to: '{directory}' is not a whole path, as log-dirs describe shows it");
            var moves = (await new TopicAdmin(client).ListAsync([name], cancellation)).RequireTopic(name).Partitions
                .Where(p => p.ReplicaNodes.Contains(id) && p.Index == (parsed.GetValue(partition) ?? p.Index))
                .Select(p => new DirectoryMove(id, new(name, p.Index), directory)).ToList();
            if (moves.Count == 0) throw new KafkaException(ErrorCode.ReplicaNotAvailable, $"Broker {id} has no such replica of {name}.");
            var (mover, output) = (new DirectoryMoves(io, client), cluster.Output(parsed, io));
            var exit = PartitionOutcomes.Write(output, await mover.StartAsync(moves, cancellation), $"it moves to {directory}");
            if (!parsed.GetValue(wait) || exit != ExitCode.Ok) return exit;
            await mover.WaitAsync(moves, cancellation);
            output.Result(new { topic = name, moved = true }, $"The replicas are in {directory}.");
            return ExitCode.Ok;
        });
        return command;
    }

    private static Command Describe(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var brokers = new Option<string?>("--brokers")
        {
            Description = "Ids of brokers, separated by commas; default: all (kafka-log-dirs calls this --broker-list)",
            HelpName = "ID,...",
        };
        var topics = new Option<string?>("--topic-list")
        {
            Description = "Count only partitions of these topics, separated by commas; default: all",
            HelpName = "TOPIC,...",
        };
        var command = new Command("describe", "Show state, partitions, size and free space of each data directory") { brokers, topics };
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var described = await new LogDirsAdmin(client).DescribeWithFuturesAsync(
                Ids(parsed.GetValue(brokers)), parsed.GetValue(topics)?.Split(','), cancellation);
            var rows = described.SelectMany(b => b.Directories.Select(d => new
            {
                broker = b.Broker.Value,
                logDir = d.LogDir,
                state = d.ErrorCode == ErrorCode.None ? "ok" : ErrorTexts.NameOf(d.ErrorCode),
                partitions = d.Topics.Sum(t => t.Partitions.Count(p => !p.IsFutureKey)),
                bytes = d.Topics.Sum(t => t.Partitions.Sum(p => p.PartitionSize)),
                usableBytes = d.UsableBytes,
                totalBytes = d.TotalBytes,
                topics = d.Topics.Select(t => new
                {
                    topic = t.Name,
                    partitions = t.Partitions.Select(
                        p => new { partition = p.PartitionIndex, bytes = p.PartitionSize, isFuture = p.IsFutureKey }),
                }),
            })).ToList();
            var output = cluster.Output(parsed, io);
            if (output.IsJson) output.Json(rows);
            else output.Table(Columns, rows.Select(r => new object?[]
            {
                r.broker, r.logDir, r.state, r.partitions, ByteSize.Text(r.bytes),
                r.usableBytes < 0 ? "-" : ByteSize.Text(r.usableBytes),
            }));
            foreach (var row in output.IsJson ? [] : rows)
                foreach (var (name, copy) in row.topics.SelectMany(t => t.partitions.Where(p => p.isFuture), (t, p) => (t.topic, p)))
                    output.Line(
                        $"Broker {row.broker} moves {name}-{copy.partition} to {row.logDir}: {ByteSize.Text(copy.bytes)} are copied.");
            return rows.All(r => r.state == "ok") ? ExitCode.Ok : ExitCode.Failed;
        });
        return command;
    }

    private static BrokerId[]? Ids(string? text) => text?.Split(',').Select(id =>
        int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new BrokerId(number)
            : throw new UsageException($"--brokers: '{id}' is not a broker id")).ToArray();
}
