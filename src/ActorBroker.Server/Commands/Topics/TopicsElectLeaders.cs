using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics elect-leaders</c>, like kafka-leader-election.</summary>
internal static class TopicsElectLeaders
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "elect-leaders", "Elect partition leaders");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var type = command.Flag<string>(
            "--election-type",
            "preferred: elect each partition's first replica, if it is in sync. unclean: elect the best available replica for leaderless "
            + "partitions, which may lose records", otherwise: () => "preferred");
        type.AcceptOnlyFromAmong("preferred", "unclean");
        var topic = Names.OneOrNone(command, "TOPIC", "The topic; default: all");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = topic.Optional;
            if (name is null && partition.Value is not null)
                throw new UsageException("--partition requires --topic");
            List<TopicPartition>? partitions = null;
            if (name is not null)
            {
                var described = await new TopicAdmin(client).RequireAsync(name, cancellation);
                partitions = partition.Value is { } one
                    ? [new TopicPartition(name, one)]
                    : [.. described.Partitions.Select(p => new TopicPartition(name, p.Index))];
            }
            var kind = type.Value == "unclean" ? ElectLeadersRequest.Unclean : ElectLeadersRequest.Preferred;
            var outcomes = await new ClusterAdmin(client).ElectAsync(kind, partitions, cancellation);
            if (outcomes.Count == 0 && !output.IsJson) output.Line("No partitions require an election.");
            return PartitionOutcomes.Write(output, outcomes, "leader elected", ErrorCode.ElectionNotNeeded);
        });
    }
}
