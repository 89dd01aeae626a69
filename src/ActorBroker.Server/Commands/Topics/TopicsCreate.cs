using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics create</c>.</summary>
internal static class TopicsCreate
{
    /// <summary>The usual delays of a queue, each with the suffix of its topic.</summary>
    private static readonly (string Suffix, string? DelayMs)[] _delays = [("_5s", "5000"), ("_1m", "60000"), ("_30m", "1800000")];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "create", "Create a topic");
        var partitions = command.Flag<int>(
            "--partitions", "Number of partitions; default: the broker's num.partitions", otherwise: () => -1);
        var factor = command.Flag<short>(
            "--replication-factor", "Number of replicas; default: the broker's default.replication.factor", otherwise: () => -1);
        var assignment = command.Flag<string?>("--replica-assignment", "Broker IDs for each partition, such as 1:2,2:3 for two partitions");
        var config = command.Flag<string[]>("--config", "Topic config, as KEY=VALUE; may be repeated");
        var ifNotExists = command.Switch("--if-not-exists", "Do nothing if the topic exists");
        var delays = command.Switch(
            "--delays", "Create TOPIC_5s, TOPIC_1m and TOPIC_30m instead, which delay delivery by 5 seconds, 1 minute and 30 minutes");
        var topic = Names.One(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            foreach (var (suffix, delayMs) in delays.Value ? _delays : [("", null)])
            {
                var name = topic.Required + suffix;
                var configs = KeyValues.Of(config).Select(c => new CreateTopicsRequest.Config(c.Key, c.Value));
                if (delayMs is not null) configs = configs.Append(new(TopicConfigs.DeliveryDelay, delayMs));
                var request = new CreateTopicsRequest.Topic
                {
                    Name = name,
                    NumPartitions = partitions.Value,
                    ReplicationFactor = factor.Value,
                    Assignments = Assignments(assignment.Value),
                    Configs = [.. configs],
                };
                CreateTopicsResponse.Topic created;
                try
                {
                    created = await new TopicAdmin(client).CreateAsync(request, cancellation);
                }
                catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists && ifNotExists.Value)
                {
                    output.Result(new { topic = name, created = false }, $"Topic '{name}' already exists.");
                    continue;
                }
                output.Result(new { topic = name, created = true }, $"Created topic {name}.");
                if (NeedsAll(created)) io.Warn(
                    $"min.insync.replicas requires all replicas (replication factor {created.ReplicationFactor}), so writes with acks=all "
                    + "will be rejected if any replica is down.");
            }
        });
    }

    /// <summary>Whether one missing replica stops writes with acks=all. With a single replica that is expected.</summary>
    private static bool NeedsAll(CreateTopicsResponse.Topic topic) =>
        topic.ReplicationFactor > 1 && topic.Configs is { } configs
        && configs.FirstOrDefault(c => c.Name == ClusterAdmin.MinInSyncKey).Value is { } least
        && int.Parse(least, CultureInfo.InvariantCulture) >= topic.ReplicationFactor;

    private static CreateTopicsRequest.Assignment[] Assignments(string? text)
    {
        if (text is null) return [];
        return [.. ReplicaLists.Parse("--replica-assignment", text)
            .Select((brokers, partition) => new CreateTopicsRequest.Assignment(partition, brokers))];
    }
}
