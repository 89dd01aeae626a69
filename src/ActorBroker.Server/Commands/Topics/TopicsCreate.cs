using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics create</c></summary>
internal static class TopicsCreate
{
    /// <summary>The usual delays of a queue, each with the suffix of its topic.</summary>
    private static readonly (string Suffix, string? DelayMs)[] _delays = [("_5s", "5000"), ("_1m", "60000"), ("_30m", "1800000")];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var topic = Names.One("TOPIC", "The topic's name");
        var partitions = new Option<int>("--partitions")
        {
            DefaultValueFactory = _ => -1,
            Description = "Number of partitions; default: num.partitions of the broker",
        };
        var factor = new Option<short>("--replication-factor")
        {
            DefaultValueFactory = _ => -1,
            Description = "Number of replicas; default: default.replication.factor of the broker",
        };
        var assignment = new Option<string?>("--replica-assignment")
        {
            Description = "Brokers of each partition, such as 1:2,2:3 for two partitions",
        };
        var config = new Option<string[]>("--config") { Description = "KEY=VALUE of the topic's configuration; may be repeated" };
        var ifNotExists = new Option<bool>("--if-not-exists") { Description = "Do nothing if the topic exists" };
        var delays = new Option<bool>("--delays")
        {
            Description = "Create TOPIC_5s, TOPIC_1m and TOPIC_30m instead, whose records wait so long before consumers get them",
        };
        var command = new Command("create", "Create a topic") { partitions, factor, assignment, config, ifNotExists, delays };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var output = cluster.Output(parsed, io);
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            foreach (var (suffix, delayMs) in parsed.GetValue(delays) ? _delays : [("", null)])
            {
                var name = topic.Single(parsed) + suffix;
                var configs = KeyValues.Parse(config.Name, parsed.GetValue(config)).Select(c => new CreateTopicsRequest.Config(c.Key, c.Value));
                if (delayMs is not null) configs = configs.Append(new(TopicConfigs.DeliveryDelay, delayMs));
                var request = new CreateTopicsRequest.Topic
                {
                    Name = name,
                    NumPartitions = parsed.GetValue(partitions),
                    ReplicationFactor = parsed.GetValue(factor),
                    Assignments = Assignments(parsed.GetValue(assignment)),
                    Configs = [.. configs],
                };
                CreateTopicsResponse.Topic created;
                try
                {
                    created = await new TopicAdmin(client).CreateAsync(request, cancellation);
                }
                catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists && parsed.GetValue(ifNotExists))
                {
                    output.Result(new { topic = name, created = false }, $"Topic {name} exists.");
                    continue;
                }
                output.Result(new { topic = name, created = true }, $"Created topic {name}.");
                if (NeedsAll(created)) io.Warn(
                    $"min.insync.replicas is as large as the replication factor, {created.ReplicationFactor}: "
                    + "writes with acks=all are refused as soon as one of these brokers is down.");
            }
            return ExitCode.Ok;
        });
        return command;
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
