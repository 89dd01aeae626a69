using System.Collections.Immutable;
using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Balancing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>cluster balance</c> prints the plan of <see cref="ReplicaBalance"/>, and runs it with <c>--execute</c>.</summary>
internal static class ClusterBalance
{
    private const long DefaultBytesPerSecond = 50 << 20;

    private static readonly string[] MoveColumns = ["TOPIC", "PARTITION", "REPLICAS", "NEW-REPLICAS", "COPIED"];
    private static readonly string[] BrokerColumns = ["BROKER", "RACK", "REPLICAS", "PREFERRED-LEADERS", "SIZE"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "balance", "Preview or execute a plan that spreads replicas evenly across racks and brokers");
        var execute = command.Switch("--execute", "Move the replicas, report progress, and elect the new leaders");
        var throttle = Reassignments.Throttle(
            command, $"Limit on each broker's send and receive rate, in bytes per second; default: {DefaultBytesPerSecond}");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (throttle.Value is not null && !execute.Value) throw new UsageException("--throttle requires --execute");
            var reassignments = new Reassignments(io, client);
            if (await reassignments.MovingAsync(cancellation) is { Count: > 0 and var moving })
                throw new KafkaException(
                    ErrorCode.ReassignmentInProgress,
                    $"Reassignment is in progress for {Plural.Of(moving, "partition")}. Wait until 'topics reassign --list' is empty.");
            var load = await reassignments.LoadAsync(cancellation);
            if (load.Lagging().FirstOrDefault() is { } lagging)
            {
                io.Fail($"Cannot rebalance while partition '{lagging.Id}' has out-of-sync replicas. Run 'actorbroker cluster status' for "
                    + "details.");
                return ExitCode.Failed;
            }
            var moves = ReplicaBalance.Plan(load);
            if (output.IsJson) output.Json(ReassignmentJson.Of(moves));
            else Write(output, load, moves, execute.Value);
            if (moves.IsEmpty || !execute.Value) return ExitCode.Ok;

            var outcomes = await reassignments.StartAsync(moves, throttle.Value ?? DefaultBytesPerSecond, cancellation);
            if (outcomes.FindAll(o => o.Error != ErrorCode.None) is { Count: > 0 } refused)
                return PartitionOutcomes.Write(output, refused, done: "");
            await reassignments.WaitAsync(moves, cancellation);
            if (await reassignments.UndoneAsync(moves, cancellation) is [var undone, ..])
            {
                io.Fail($"The reassignment of '{undone.Partition}' was canceled or changed. Run the command again.");
                return ExitCode.Failed;
            }
            var elected = await new ClusterAdmin(client).ElectAsync(ElectLeadersRequest.Preferred, null, cancellation);
            foreach (var outcome in elected.Where(o => o.Error != ErrorCode.None)) io.Warn($"{outcome.Partition}: {outcome.Message}");
            if (!output.IsJson) output.Line("The cluster is balanced.");
            return ExitCode.Ok;
        });
    }

    private static void Write(Output output, ClusterLoad load, ImmutableArray<ReplicaMove> moves, bool isExecuted)
    {
        if (!moves.IsEmpty)
        {
            output.Table(MoveColumns, moves.Select(m => new object?[]
            {
                m.Partition.Topic, m.Partition.Partition, string.Join(',', m.From), string.Join(',', m.To), ByteSize.Text(m.CopiedBytes),
            }));
            output.Line("");
        }
        var targets = moves.ToDictionary(m => m.Partition, m => m.To);
        var after = load.Partitions.Select(p => p with { Replicas = targets.GetValueOrDefault(p.Id, p.Replicas) }).ToList();
        output.Table(BrokerColumns, load.Brokers.Select(b => new object?[]
        {
            b.Id, b.Rack,
            Change(all => $"{all.Count(p => p.Replicas.Contains(b.Id))}"),
            Change(all => $"{all.Count(p => p.Replicas[0] == b.Id)}"),
            Change(all => ByteSize.Text(all.Where(p => p.Replicas.Contains(b.Id)).Sum(p => p.SizeBytes))),
        }));
        output.Line(moves.IsEmpty
            ? "The cluster is balanced."
            : $"The plan changes {Plural.Of(moves.Length, "partition")} and copies {ByteSize.Text(moves.Sum(m => m.CopiedBytes))}. "
                + (isExecuted ? "The reassignments will continue even if you interrupt this command." : "Add --execute to apply it."));

        string Change(Func<IEnumerable<ClusterLoad.Partition>, string> sum) =>
            sum(load.Partitions) is var before && sum(after) is var planned && before != planned ? $"{before} -> {planned}" : before;
    }
}
