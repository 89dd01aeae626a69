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
        var command = new ClusterVerb(io, "move", "Move replicas to another data directory of their broker, while they serve");
        var partition = command.Flag<int?>("--partition", "One partition of the topic; default: all that the broker has");
        var broker = command.Flag<int>("--broker", "The broker that has the replicas", "ID", required: true);
        var to = command.Flag<string>(
            "--to", "The new data directory, as log-dirs describe shows it. The present one cancels a move", "DIR", required: true);
        var wait = command.Switch("--wait", "Wait until the replicas are there");
        var topic = Names.One(command, "TOPIC", "The topic's name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var (name, id, directory) = (topic.Required, new BrokerId(broker.Value), to.Value);
            if (!Path.IsPathRooted(directory))
                throw new UsageException($"--to: '{directory}' is not a whole path, as log-dirs describe shows it");
            var moves = (await new TopicAdmin(client).RequireAsync(name, cancellation)).Partitions
                .Where(p => p.ReplicaNodes.Contains(id) && p.Index == (partition.Value ?? p.Index))
                .Select(p => new DirectoryMove(id, new(name, p.Index), directory)).ToList();
            if (moves.Count == 0) throw new KafkaException(ErrorCode.ReplicaNotAvailable, $"Broker {id} has no such replica of {name}.");
            var mover = new DirectoryMoves(io, client);
            var exit = PartitionOutcomes.Write(output, await mover.StartAsync(moves, cancellation), $"it moves to {directory}");
            if (!wait.Value || exit != ExitCode.Ok) return exit;
            await mover.WaitAsync(moves, cancellation);
            output.Result(new { topic = name, moved = true }, $"The replicas are in {directory}.");
            return ExitCode.Ok;
        });
    }

    private static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show state, partitions, size and free space of each data directory");
        var brokers = command.Flag<string?>(
            "--brokers", "Ids of brokers, separated by commas; default: all (kafka-log-dirs calls this --broker-list)", "ID,...");
        var topics = command.Flag<string?>(
            "--topic-list", "Count only partitions of these topics, separated by commas; default: all", "TOPIC,...");
        return command.Runs(async (client, output, cancellation) =>
        {
            var described = await new LogDirsAdmin(client).DescribeWithFuturesAsync(
                Ids(brokers.Value), topics.Value?.Split(','), cancellation);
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
    }

    private static BrokerId[]? Ids(string? text) => text?.Split(',').Select(id =>
        int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new BrokerId(number)
            : throw new UsageException($"--brokers: '{id}' is not a broker id")).ToArray();
}
