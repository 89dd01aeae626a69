using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>log accept-loss</c> shows which records would be given up, and gives them up with <c>--execute</c>.</summary>
internal static class LogAcceptLoss
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "accept-loss", "Accept data loss, skip unrepairable offsets, and quarantine diverged records");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var all = command.Switch("--all", "All topics");
        var execute = command.Switch("--execute", "Accept the losses; by default, only list them");
        var allowOffline = command.Switch("--allow-offline", "Skip corrupt offsets even if an offline broker may have intact copies");
        var topic = Names.OneOrNone(command, "TOPIC", "The topic");
        return command.Runs(async (client, output, cancellation) =>
        {
            if (all.Value == (topic.Optional is not null)) throw new UsageException("Specify either a topic or --all");
            if (all.Value && partition.Value is not null) throw new UsageException("--partition requires a topic");
            var unhealthy = await FindAsync(client, topic.Optional, partition.Value, cancellation);
            var losses = unhealthy.SelectMany(LostRecords.Of).ToList();
            foreach (var lost in losses) Write(output, lost);
            if (unhealthy.SelectMany(each => each.Faults).Any(fault => (ReplicaFaultKind)fault.Kind == ReplicaFaultKind.Corrupt))
                io.Warn("Some corrupt offsets are not listed because they may still be repaired. See 'actorbroker cluster status'.");
            if (losses.Count == 0 && !output.IsJson) output.Line("There is no data loss to accept.");
            if (losses.Count == 0) return ExitCode.Ok;
            if (!execute.Value)
            {
                io.Warn("Nothing was changed. Add --execute to accept these losses; this cannot be undone.");
                return ExitCode.Ok;
            }
            if (!allowOffline.Value && losses.SelectMany(lost => lost.Unasked).Distinct().ToList() is { Count: > 0 } down)
            {
                io.Warn($"Nothing was changed, because {LostRecords.BrokersText(down)} (currently down) may have intact copies. Add "
                    + "--allow-offline only if these copies are permanently lost.");
                return ExitCode.Failed;
            }
            var outcomes = await new HealthAdmin(client).AcceptLossAsync(losses.Select(lost => lost.Partition).Distinct(), cancellation);
            return PartitionOutcomes.Write(output, outcomes, "loss accepted");
        });
    }

    private static async Task<List<DescribeHealthResponse.Partition>> FindAsync(
        KafkaClient client, string? topic, int? index, CancellationToken cancellation)
    {
        if (topic is not null)
        {
            var described = await new TopicAdmin(client).RequireAsync(topic, cancellation);
            if (index is not null && !described.Partitions.Any(partition => partition.Index == index))
                throw new KafkaException(ErrorCode.UnknownTopicOrPartition, $"Topic '{topic}' has no partition {index}.");
        }
        var unhealthy = await new HealthAdmin(client).PartitionsAsync(topic is null ? null : [topic], cancellation)
            ?? throw new KafkaException(ErrorCode.UnsupportedVersion, "The broker does not track data loss. Upgrade it first.");
        return [.. unhealthy.Where(partition => index is null || partition.Index == index)];
    }

    private static void Write(Output output, LostRecords lost) => output.Result(
        new
        {
            topic = lost.Partition.Topic,
            partition = lost.Partition.Partition,
            reason = lost.Reason,
            firstOffset = lost.From.IsNone ? (long?)null : lost.From.Value,
            lastOffset = lost.To.IsNone ? (long?)null : lost.To.Value - 1,
            message = lost.Cause,
        },
        $"{lost.Cause} Accepting the loss {lost.Effect}.");
}
