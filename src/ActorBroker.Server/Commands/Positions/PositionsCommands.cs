using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Management;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary><c>positions list</c>, and the <c>reset-offsets</c> commands of sinks and exchanges.</summary>
internal static class PositionsCommands
{
    private static readonly string[] Columns = ["KIND", "OWNER", "TOPIC", "PARTITION", "OFFSET", "END", "LAG", "LAG-SECONDS", "PROBLEM"];

    private static readonly TimeSpan MaxLoadWait = TimeSpan.FromSeconds(5);

    public static Command List(CommandIo io)
    {
        var command = new ClusterVerb(io, "list", "List the position and lag of each queue, exchange and sink, by partition");
        var topic = command.Flag<string?>("--topic, -t", "Filter by topic or queue", "TOPIC");
        return command.Runs(async (client, output, cancellation) =>
        {
            var names = await RouteNames.ReadAsync(client, cancellation);
            var name = topic.Value is { } given ? names.Resolve(QueueAdmin.DefaultHost, given) : null;
            if (name is not null) (await new TopicAdmin(client).ListAsync([name], cancellation)).RequireTopic(name);
            var positions = await ReadAsync(client, name, io, cancellation);
            output.Objects(Columns, (await WithLagsAsync(client, positions, io, cancellation)).Select(each => new
            {
                Kind = each.Position.Kind.ToString().ToLowerInvariant(),
                each.Position.Owner,
                // An application that reads the JSON needs the name that Kafka's APIs accept.
                Topic = output.IsJson ? each.Position.Topic : names.Display(each.Position.Topic),
                each.Position.Partition,
                Offset = each.Position.Offset.Value,
                End = each.State.LogEnd,
                Lag = each.State.Lag.Records,
                LagSeconds = (long?)each.State.Lag.Seconds,
                each.Position.Problem,
            }));
        });
    }

    /// <param name="topicOf">Returns the topic that the named owner consumes, or throws if there is no such owner.</param>
    public static Command ResetOffsets(CommandIo io, OwnerKind kind, Func<KafkaClient, string, CancellationToken, Task<string>> topicOf)
    {
        var noun = kind.ToString().ToLowerInvariant();
        var command = new ClusterVerb(io, "reset-offsets", $"Reset the position of a running {noun} to skip or replay records");
        var execute = command.Switch("--execute", "Apply the new offsets; by default, only show them");
        var some = new TopicFlag(command);
        var target = new OffsetTarget(command);
        target.RequireOne();
        var name = Names.One(command, noun.ToUpperInvariant(), "The sink or exchange name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new PositionAdmin(client);
            var topic = await topicOf(client, name.Required, cancellation);
            var file = target.ReadFile(name.Required) is { } all ? all.GetValueOrDefault(name.Required) ?? [] : null;
            if (file is not null && some.IsGiven) throw new UsageException("--topic and --from-file are mutually exclusive");
            var partitions = some.IsGiven ? await some.PartitionsAsync(client, cancellation) : await TopicFlag.RequireAsync(
                client, "--from-file", file is null ? [(topic, null)] : [.. file.Keys.Select(p => (p.Topic, (int[]?)[p.Partition]))],
                cancellation);
            var owner = PositionOwners.Describe(kind, name.Required);
            if (partitions.Find(partition => partition.Topic != topic) is { Topic: { } other })
                throw new UsageException($"The {owner} consumes topic '{topic}', not '{other}'");
            var offsets = (await target.ResolveAsync(client, owner, ReadCurrentAsync, partitions, file, io, cancellation))
                .OrderBy(each => each.Key.Partition).ToList();
            var nameInCluster = kind is OwnerKind.Exchange ? topic : name.Required;
            if (!execute.Value) io.Warn("Nothing was changed. Add --execute to apply these offsets.");
            else foreach (var (partition, offset) in offsets) await admin.ResetAsync(kind, nameInCluster, partition, offset, cancellation);
            output.Objects(
                ["TOPIC", "PARTITION", "NEW-OFFSET"], offsets.Select(o => new { o.Key.Topic, o.Key.Partition, NewOffset = o.Value.Value }));

            async Task<Dictionary<TopicPartition, Offset>> ReadCurrentAsync()
            {
                var stored = await ReadAsync(client, topic, io, cancellation);
                // A topic has at most one exchange, whose position has its display name.
                var own = stored.Where(each => each.Kind == kind && (kind is OwnerKind.Exchange || each.Owner == name.Required));
                var current = own.ToDictionary(PartitionOf, each => each.Offset);
                // Without this check, --to-current would mean the end of the log, as it does for a group.
                return partitions.Find(partition => !current.ContainsKey(partition)) is { Topic: not null } unknown
                    ? throw new KafkaException(ErrorCode.CoordinatorNotAvailable, $"The position of {owner} in {unknown} is not known yet")
                    : current;
            }
        });
    }

    /// <summary>Returns the stored positions, and prints a warning if some are missing.</summary>
    /// <param name="topic">The topic whose positions are wanted, or null for all topics.</param>
    public static async Task<List<DescribedPosition>> ReadAsync(
        KafkaClient client, string? topic, CommandIo io, CancellationToken cancellation)
    {
        var (positions, isComplete) = await new PositionAdmin(client).ListAsync(topic, MaxLoadWait, cancellation);
        if (!isComplete) io.Warn("Some positions may be missing because their coordinator is loading. See 'actorbroker cluster status'.");
        return positions;
    }

    /// <summary>Adds the lag to each position, in the order of kinds, owners and partitions.</summary>
    public static async Task<List<(DescribedPosition Position, PartitionLag State)>> WithLagsAsync(
        KafkaClient client, IEnumerable<DescribedPosition> positions, CommandIo io, CancellationToken cancellation)
    {
        var owners = positions.GroupBy(each => (each.Kind, each.Owner))
            .OrderBy(own => own.Key.Kind).ThenBy(own => own.Key.Owner, StringComparer.Ordinal).ToList();
        var lags = await LagReader.MeasureOnceAsync(client, [.. owners.SelectMany(ConsumerState.OfOwners)], io.Warn, cancellation);
        return [.. owners.Zip(lags).SelectMany(owner => owner.Second.Partitions.Join(
            owner.First, state => state.Partition, PartitionOf, (state, position) => (position, state)))];
    }

    private static TopicPartition PartitionOf(DescribedPosition position) => new(position.Topic, position.Partition);
}
