using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The reassignment of <c>topics alter --replication-factor</c>, planned by <see cref="ReplicaBalance.Resize"/>.</summary>
internal sealed class ReplicationFactorChange(CommandIo io, KafkaClient client, string topic, int factor, ImmutableArray<ReplicaMove> moves)
{
    /// <exception cref="UsageException">The factor is below 1.</exception>
    /// <exception cref="KafkaException">There are too few brokers, or the topic's replicas can't change now.</exception>
    public static async Task<ReplicationFactorChange> PlanAsync(
        CommandIo io, KafkaClient client, string topic, int factor, CancellationToken cancellation)
    {
        if (factor < 1) throw new UsageException("--replication-factor must be at least 1");
        await new TopicAdmin(client).RequireAsync(topic, cancellation);
        var reassignments = new Reassignments(io, client);
        if ((await reassignments.MovingAsync(cancellation)).Any(partition => partition.Topic == topic))
            throw new KafkaException(
                ErrorCode.ReassignmentInProgress,
                $"Topic '{topic}' is being reassigned. Wait for the reassignment to finish, or cancel it: actorbroker topics reassign "
                + $"{topic} --cancel");
        var load = await reassignments.LoadAsync(cancellation);
        var changing = load.Partitions.Where(p => p.Id.Topic == topic && p.Replicas.Length != factor).ToList();
        if (changing.Find(p => p.Leader.IsNone) is { } offline)
            throw new InvalidDataException($"Partition '{offline.Id}' has no leader. See: actorbroker cluster status");
        var moves = ReplicaBalance.Resize(load, topic, factor);
        if (moves.Count(move => move.To.Length == factor) < changing.Count)
            throw new KafkaException(
                ErrorCode.InvalidReplicationFactor,
                $"Replication factor {factor} for topic '{topic}' is larger than the number of available brokers "
                + $"({load.Brokers.Count(broker => broker.Use == BrokerUse.Usable)}). Add brokers, or choose a smaller factor");
        return new(io, client, topic, factor, moves);
    }

    /// <param name="bytesPerSecond">The throttle, or null for none.</param>
    /// <exception cref="KafkaException">The controller has rejected a reassignment.</exception>
    public async Task RunAsync(Output output, long? bytesPerSecond, bool waits, CancellationToken cancellation)
    {
        await WarnOfMinIsrAsync(cancellation);
        if (!moves.IsEmpty) await ReassignAsync(bytesPerSecond, waits, cancellation);
        var isComplete = waits || moves.IsEmpty;
        var copiedBytes = moves.Sum(move => move.CopiedBytes);
        output.Result(
            new
            {
                topic,
                altered = true,
                replicationFactor = factor,
                isComplete,
                copiedBytes,
                reassignments = moves.Select(move => new
                {
                    partition = move.Partition.Partition,
                    replicas = move.From.Select(broker => broker.Value),
                    newReplicas = move.To.Select(broker => broker.Value),
                }),
            },
            isComplete
                ? $"Topic '{topic}' has replication factor {factor}."
                : $"Changing the replication factor of topic '{topic}' to {factor}, which will copy {ByteSize.Text(copiedBytes)}. See: "
                    + "actorbroker topics reassign --list");
    }

    private async Task ReassignAsync(long? bytesPerSecond, bool waits, CancellationToken cancellation)
    {
        var reassignments = new Reassignments(io, client);
        var outcomes = await reassignments.StartAsync(moves, bytesPerSecond, cancellation);
        if (outcomes.FindAll(outcome => outcome.Error != ErrorCode.None) is [var first, ..] rejected)
            throw new KafkaException(
                first.Error,
                $"Failed to reassign {rejected.Count} of {moves.Length} partitions. "
                + $"'{first.Partition}': {first.Message ?? ErrorTexts.SentenceOf(first.Error)}");
        if (!waits) return;
        await reassignments.WaitAsync(moves, cancellation);
        if (await reassignments.UndoneAsync(moves, cancellation) is [var undone, ..])
            throw new InvalidDataException($"The reassignment of '{undone.Partition}' was canceled or changed. Run the command again");
    }

    private async Task WarnOfMinIsrAsync(CancellationToken cancellation)
    {
        var configs = await TopicLookup.ConfigsOfAsync(client, topic, cancellation);
        var key = TopicConfigs.MinInSyncReplicas.Name;
        if (configs is null) io.Warn($"Can't check {key} for topic '{topic}' without the DescribeConfigs permission");
        else if (int.TryParse(configs.GetValueOrDefault(key), CultureInfo.InvariantCulture, out var minIsr) && factor < minIsr)
            io.Warn($"Replication factor {factor} is below {key}={minIsr} for topic '{topic}', so writes with acks=all can fail or have "
                + $"fewer copies than required. Lower it: actorbroker topics alter {topic} --config {key}={factor}");
    }
}
