using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Balancing;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics reassign</c>, like kafka-reassign-partitions.</summary>
internal static class TopicsReassign
{
    private static readonly string[] Columns = ["TOPIC", "PARTITION", "REPLICAS", "ADDING", "REMOVING"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "reassign", "Move replicas to other brokers");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var assignment = command.Flag<string?>(
            "--replica-assignment",
            "New broker IDs for each partition, with the preferred leader first, such as 1:2,2:3 for two partitions");
        var file = command.Flag<string?>(
            "--reassignment-json-file",
            "Reassignment plan in the kafka-reassign-partitions JSON format, as written by 'cluster balance --json'",
            "FILE");
        var execute = command.Switch("--execute", "Start the reassignments in the file");
        var verify = command.Switch("--verify", "Fail unless all reassignments in the file are complete");
        var cancel = command.Switch("--cancel", "Cancel the reassignments for the topic or in the file");
        var list = command.Switch("--list", "List all reassignments in progress");
        var throttle = Reassignments.Throttle(command,
            "Limit on each broker's send and receive rate for the reassignment, in bytes per second");
        var wait = command.Switch("--wait", "Show progress until the new replicas are in sync");
        var topic = Names.OneOrNone(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = topic.Optional;
            var text = assignment.Value;
            var path = file.Value;
            var isCancel = cancel.Value;
            var isVerify = verify.Value;
            var isExecute = execute.Value;
            var actions = new[] { list.Value, text is not null, isCancel, isVerify, isExecute }.Count(isGiven => isGiven);
            var isValid = (name, path) switch
            {
                (null, null) => list.Value,
                (_, null) => text is not null || isCancel,
                (null, _) => (isExecute || isVerify || isCancel) && partition.Value is null,
                _ => false,
            };
            if (actions != 1 || !isValid)
                throw new UsageException(
                    $"Specify one of: --list; a topic with --replica-assignment or --cancel; or {file.Name} with --execute, --verify or "
                    + "--cancel");
            if (throttle.Value is not null && text is null && !isExecute)
                throw new UsageException("--throttle requires --replica-assignment or --execute");
            var lists = text is null ? null : ReplicaLists.Parse(assignment.Name, text);
            var (targets, directories) = path is null ? (null, []) : ReassignmentJson.Read(path);

            var admin = new ClusterAdmin(client);
            var reassignments = new Reassignments(io, client);
            if (list.Value) return await ListAsync(admin, output, cancellation);
            var moves = targets is null
                ? await MovesAsync(client, name!, partition.Value, lists, cancellation)
                : MovesOf(targets, await reassignments.ReplicasAsync(cancellation));
            var mover = new DirectoryMoves(io, client);
            if (isVerify) return Verify(output, moves, [.. (await mover.UndoneAsync(directories, cancellation)).Select(each => each.Move)]);
            // The directories come first, because a broker creates a replica that it gets later in the requested directory.
            var refused =
                (isCancel ? await mover.CancelAsync(directories, cancellation) : await mover.StartAsync(directories, cancellation))
                .FindAll(outcome => outcome.Error is not (ErrorCode.None or ErrorCode.ReplicaNotAvailable));
            if (refused.Count > 0) return PartitionOutcomes.Write(output, refused, done: "");
            var outcomes = isCancel
                ? await admin.ReassignAsync(moves.Select(m => KeyValuePair.Create(m.Partition, (BrokerId[]?)null)), cancellation)
                : await reassignments.StartAsync(moves, throttle.Value, cancellation);
            var exit = PartitionOutcomes.Write(
                output, outcomes, isCancel ? "reassignment canceled" : "reassignment started",
                ErrorCode.NoReassignmentInProgress);
            if (!wait.Value || exit != ExitCode.Ok) return exit;
            await reassignments.WaitAsync(moves, cancellation);
            if (!isCancel) await mover.WaitAsync(directories, cancellation);
            output.Result(new { topic = name, reassigned = true }, $"All replicas for '{name ?? path}' are in sync.");
            return ExitCode.Ok;
        });
    }

    /// <param name="index">The partition, or null for all partitions.</param>
    /// <param name="lists">The new replicas of each partition, or null if the partitions keep their replicas.</param>
    private static async Task<List<ReplicaMove>> MovesAsync(
        KafkaClient client, string topic, int? index, BrokerId[][]? lists, CancellationToken cancellation)
    {
        var described = await new TopicAdmin(client).RequireAsync(topic, cancellation);
        var partitions = Array.FindAll(described.Partitions, p => p.Index == (index ?? p.Index));
        if (partitions.Length == 0) throw new UsageException($"Topic '{topic}' has no partition {index}");
        if (lists is not null && lists.Length != partitions.Length)
            throw new UsageException($"--replica-assignment lists {Plural.Of(lists.Length, "partition")}; expected {partitions.Length}");
        return [.. partitions.Select((p, i) =>
            new ReplicaMove(new(topic, p.Index), [.. p.ReplicaNodes], [.. lists?[i] ?? p.ReplicaNodes], 0))];
    }

    private static List<ReplicaMove> MovesOf(Dictionary<TopicPartition, BrokerId[]> targets, Dictionary<TopicPartition, BrokerId[]> now) =>
    [
        .. targets.Select(target => now.TryGetValue(target.Key, out var replicas)
            ? new ReplicaMove(target.Key, [.. replicas], [.. target.Value], 0)
            : throw new KafkaException(ErrorCode.UnknownTopicOrPartition,
                $"Partition '{target.Key}' does not exist. Nothing was changed.")),
    ];

    /// <param name="undone">Replicas that are not in their data directories.</param>
    private static int Verify(Output output, List<ReplicaMove> moves, List<DirectoryMove> undone)
    {
        var exit = ExitCode.Ok;
        foreach (var (partition, now, target, _) in moves)
        {
            var lack = !now.SequenceEqual(target) ? $"its replicas are {string.Join(',', now)}"
                : undone.Find(each => each.Partition == partition) is { } move ? $"the replica on broker {move.Broker} is not in "
                    + $"{move.Directory}"
                : null;
            if (lack is not null) exit = ExitCode.Failed;
            output.Result(
                new { topic = partition.Topic, partition = partition.Partition, completed = lack is null },
                $"Reassignment of partition {partition} is {(lack is null ? "completed" : $"not completed: {lack}")}.");
        }
        return exit;
    }

    private static async Task<int> ListAsync(ClusterAdmin admin, Output output, CancellationToken cancellation)
    {
        output.Objects(Columns, (await admin.MovingAsync(cancellation)).SelectMany(t => t.Partitions, (t, p) => new
        {
            topic = t.Name,
            partition = p.Index,
            replicas = p.Replicas.Select(b => b.Value),
            adding = p.AddingReplicas.Select(b => b.Value),
            removing = p.RemovingReplicas.Select(b => b.Value),
        }));
        return ExitCode.Ok;
    }
}
