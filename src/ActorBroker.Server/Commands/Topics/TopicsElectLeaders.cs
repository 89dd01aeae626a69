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
        var cluster = new ClusterFlags();
        var topic = Names.OneOrNone("TOPIC", "The topic; default: all");
        var partition = new Option<int?>("--partition") { Description = "One partition of the topic; default: all" };
        var type = new Option<string>("--election-type")
        {
            DefaultValueFactory = _ => "preferred",
            Description = "preferred: the first replica of each partition, if it is in sync. "
                + "unclean: any live replica of partitions without a leader; records may be lost",
        };
        type.AcceptOnlyFromAmong("preferred", "unclean");
        var command = new Command("elect-leaders", "Elect leaders of partitions") { partition, type };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var name = topic.Single(parsed);
            if (name is null && parsed.GetValue(partition) is not null)
                throw new UsageException("--partition needs --topic");
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            List<TopicPartition>? partitions = null;
            if (name is not null)
            {
                var described = (await new TopicAdmin(client).ListAsync([name], cancellation)).RequireTopic(name);
                partitions = parsed.GetValue(partition) is { } one
                    ? [new TopicPartition(name, one)]
                    : [.. described.Partitions.Select(p => new TopicPartition(name, p.Index))];
            }
            var kind = parsed.GetValue(type) == "unclean" ? ElectLeadersRequest.Unclean : ElectLeadersRequest.Preferred;
            var outcomes = await new ClusterAdmin(client).ElectAsync(kind, partitions, cancellation);
            var output = cluster.Output(parsed, io);
            if (outcomes.Count == 0 && !output.IsJson) output.Line("No partition needs an election.");
            return PartitionOutcomes.Write(output, outcomes, "a leader was elected", ErrorCode.ElectionNotNeeded);
        });
        return command;
    }
}
