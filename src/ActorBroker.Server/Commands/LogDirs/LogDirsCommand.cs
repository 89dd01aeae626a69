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
        new("log-dirs", "Show broker data directories and move replicas between them") { Describe(io), Move(io) };

    private static Command Move(CommandIo io)
    {
        var command = new ClusterVerb(io, "move", "Move replicas to another data directory on the same broker while they remain online");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all partitions on the broker");
        var broker = command.Flag<int>("--broker", "The broker that hosts the replicas", "ID", required: true);
        var to = command.Flag<string>(
            "--to", "The destination directory, as shown by 'log-dirs describe'. Specify the replica's current directory to cancel a "
                + "move", "DIR", required: true);
        var wait = command.Switch("--wait", "Wait for the move to complete");
        var topic = Names.One(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = topic.Required;
            var id = new BrokerId(broker.Value);
            var directory = to.Value;
            if (!Path.IsPathRooted(directory))
                throw new UsageException($"--to: '{directory}' is not an absolute path. Use a path shown by 'log-dirs describe'");
            var moves = (await new TopicAdmin(client).RequireAsync(name, cancellation)).Partitions
                .Where(p => p.ReplicaNodes.Contains(id) && p.Index == (partition.Value ?? p.Index))
                .Select(p => new DirectoryMove(id, new(name, p.Index), directory)).ToList();
            if (moves.Count == 0) throw new KafkaException(ErrorCode.ReplicaNotAvailable,
                $"Broker {id} has no matching replica of topic '{name}'.");
            var mover = new DirectoryMoves(io, client);
            var exit = PartitionOutcomes.Write(output, await mover.StartAsync(moves, cancellation), $"moving to {directory}");
            if (!wait.Value || exit != ExitCode.Ok) return exit;
            await mover.WaitAsync(moves, cancellation);
            output.Result(new { topic = name, moved = true }, $"The replicas are now in {directory}.");
            return ExitCode.Ok;
        });
    }

    private static Command Describe(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Show the state, partitions, size and free space of each data directory");
        var brokers = command.Flag<string?>(
            "--brokers", "Comma-separated broker IDs; default: all (kafka-log-dirs calls this --broker-list)", "ID,...");
        var topics = command.Flag<string?>(
            "--topic-list", "Comma-separated list of topics to include; default: all", "TOPIC,...");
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
                        $"Broker {row.broker} is moving {name}-{copy.partition} to {row.logDir}: {ByteSize.Text(copy.bytes)} copied.");
            return rows.All(r => r.state == "ok") ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static BrokerId[]? Ids(string? text) => text?.Split(',').Select(id =>
        int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new BrokerId(number)
            : throw new UsageException($"--brokers: invalid broker ID '{id}'")).ToArray();
}
