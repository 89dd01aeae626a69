using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics describe</c>.</summary>
internal static class TopicsDescribe
{
    private static readonly string[] Columns = ["TOPIC", "PARTITION", "LEADER", "EPOCH", "REPLICAS", "ISR", "ELR"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Describe topics and their partitions");
        var underReplicated = command.Switch("--under-replicated-partitions", "Show only partitions with out-of-sync replicas");
        var unavailable = command.Switch("--unavailable-partitions", "Show only partitions without a leader");
        var underMinimum = command.Switch(
            "--under-min-isr-partitions", "Show only partitions below min.insync.replicas, which reject writes with acks=all");
        var atMinimum = command.Switch(
            "--at-min-isr-partitions",
            "Show only partitions at exactly min.insync.replicas, where one more failure would block writes with acks=all");
        var kafkaLines = KafkaScripts.Lines(command);
        var topic = Names.Any(command, "TOPIC", "One or more topics, separated by spaces or commas; default: all");
        return command.Runs(async (client, output, cancellation) =>
        {
            var names = topic.SplitAtCommas() is { Length: > 0 } some ? some : null;
            var metadata = await new TopicAdmin(client).ListAsync(names, cancellation);
            foreach (var name in names ?? []) metadata.RequireTopic(name);
            var topics = metadata.Response.Topics.Where(t => t.Name is not null).OrderBy(t => t.Name, StringComparer.Ordinal)
                .ToList();
            var configs = await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, [.. topics.Select(t => t.Name!)], cancellation);
            var brokers = new ClusterAdmin(client);
            var details = topics.Count == 0 ? [] : await brokers.PartitionsAsync(topics.Select(t => t.Name!), cancellation);
            var minimum = topics.Count > 0 && (underMinimum.Value || atMinimum.Value)
                ? await brokers.MinInSyncAsync(topics.Select(t => t.Name!), cancellation)
                : [];

            bool Wanted(MetadataResponse.Topic t, MetadataResponse.Partition p) =>
                (!underReplicated.Value || p.IsrNodes.Length < p.ReplicaNodes.Length)
                && (!unavailable.Value || p.LeaderId.IsNone)
                && (!underMinimum.Value || p.IsrNodes.Length < ClusterHealth.MinInSync(p, minimum.GetValueOrDefault(t.Name!)))
                && (!atMinimum.Value || p.IsrNodes.Length == ClusterHealth.MinInSync(p, minimum.GetValueOrDefault(t.Name!)));
            if (output.IsJson) output.Json(topics.Select(t => ToJson(t, configs.GetValueOrDefault(t.Name!) ?? [], Wanted, details)));
            else foreach (var described in topics)
                Write(
                    output, kafkaLines.Value, described, configs.GetValueOrDefault(described.Name!) ?? [], Wanted, details);
            if (!output.IsJson) foreach (var advice in LeaderAdvice.For(details)) io.Warn(advice);
        });
    }

    private static object ToJson(
        MetadataResponse.Topic topic,
        List<DescribeConfigsResponse.Config> configs,
        Func<MetadataResponse.Topic, MetadataResponse.Partition, bool> wanted,
        Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition> details) => new
        {
            topic = topic.Name,
            topicId = topic.TopicId.IsNone ? null : topic.TopicId.ToString(),
            isInternal = topic.IsInternal,
            kind = topic.Kind.Name(),
            owner = topic.Owner is "" ? null : topic.Owner,
            configs = configs.ToDictionary(c => c.Name, c => c.Value),
            partitions = topic.Partitions.Where(p => wanted(topic, p)).Select(p => new
            {
                partition = p.Index,
                leader = p.LeaderId.Value,
                leaderEpoch = p.LeaderEpoch.Value,
                replicas = p.ReplicaNodes.Select(b => b.Value),
                isr = p.IsrNodes.Select(b => b.Value),
                elr = Eligible(details, topic, p).Select(b => b.Value),
            }),
        };

    private static void Write(
        Output output, bool kafkaLines, MetadataResponse.Topic topic, List<DescribeConfigsResponse.Config> configs,
        Func<MetadataResponse.Topic, MetadataResponse.Partition, bool> wanted,
        Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition> details)
    {
        var partitions = topic.Partitions.Where(p => wanted(topic, p)).ToList();
        if (partitions.Count == 0 && topic.Partitions.Length > 0) return;
        var factor = topic.Partitions is [var first, ..] ? first.ReplicaNodes.Length : 0;
        output.Line(string.Join(kafkaLines ? "\t" : "  ",
            $"Topic: {topic.Name}", $"TopicId: {topic.TopicId}", $"PartitionCount: {topic.Partitions.Length}",
            $"ReplicationFactor: {factor}", $"Configs: {string.Join(',', configs.Select(c => $"{c.Name}={c.Value}"))}"));
        if (!kafkaLines && topic.Kind != TopicKind.Plain)
            output.Line($"Kind: {topic.Kind.Name()}{(topic.Owner is "" ? "" : $"  Owner: {topic.Owner}")}");
        if (topic.ErrorCode != ErrorCode.None) output.Line($"  {ErrorTexts.NameOf(topic.ErrorCode)}");
        if (kafkaLines) foreach (var p in partitions)
            output.Line("\t" + string.Join('\t',
                $"Topic: {topic.Name}", $"Partition: {p.Index}", $"Leader: {(p.LeaderId.IsNone ? "none" : p.LeaderId.ToString())}",
                $"Replicas: {string.Join(',', p.ReplicaNodes)}", $"Isr: {string.Join(',', p.IsrNodes)}",
                $"Elr: {string.Join(',', Eligible(details, topic, p))}"));
        else output.Table(Columns, partitions.Select(p => new object?[]
        {
            topic.Name, p.Index, p.LeaderId.IsNone ? "none" : p.LeaderId.ToString(), p.LeaderEpoch,
            string.Join(',', p.ReplicaNodes), string.Join(',', p.IsrNodes),
            string.Join(',', Eligible(details, topic, p)),
        }));
    }

    private static BrokerId[] Eligible(
        Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition> details, MetadataResponse.Topic topic,
        MetadataResponse.Partition partition) =>
        details.GetValueOrDefault(new(topic.Name!, partition.Index))?.EligibleLeaderReplicas ?? [];
}
