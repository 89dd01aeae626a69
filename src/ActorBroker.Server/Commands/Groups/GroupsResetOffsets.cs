using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups reset-offsets</c>: shows new offsets of groups, and commits them with <c>--execute</c>.</summary>
/// <remarks>Nothing is committed before the new offsets of all groups are known.</remarks>
internal static class GroupsResetOffsets
{
    private static readonly string[] Columns = ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"];

    public static Command Create(CommandIo io)
    {
        var cluster = new ClusterFlags();
        var target = new OffsetTarget();
        var topic = new TopicFlag();
        var group = Names.Any("GROUP", "One group or several, which must have no members", "-g");
        var allGroups = new Option<bool>("--all-groups") { Description = "All groups without members" };
        var allTopics = new Option<bool>("--all-topics") { Description = "All topics in which the group has committed offsets" };
        var execute = new Option<bool>("--execute") { Description = "Commit the new offsets" };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only show the new offsets; the default" };
        var export = new Option<bool>("--export") { Description = "Write the new offsets as CSV, for --from-file" };
        var command = new Command("reset-offsets", "Change the offsets of consumer groups and share groups")
        {
            allGroups, allTopics, execute, dryRun, export,
        };
        topic.AddTo(command);
        target.AddTo(command);
        group.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var names = group.All(parsed);
            if (names.Length > 0 == parsed.GetValue(allGroups)) throw new UsageException("Give groups or --all-groups");
            if (parsed.GetValue(execute) && parsed.GetValue(dryRun))
                throw new UsageException("--execute and --dry-run exclude each other");
            var onlyGroup = names.Length == 1 ? names[0] : null;
            var file = target.ReadFile(parsed, onlyGroup);
            if (new[] { topic.IsGiven(parsed), parsed.GetValue(allTopics), file is not null }.Count(given => given) != 1)
                throw new UsageException("Give --topic, --all-topics or --from-file");

            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var groups = parsed.GetValue(allGroups)
                ? await WithoutMembersAsync(client, file?.Keys, io, cancellation)
                : await RequireNoMembersAsync(client, names, io, cancellation);
            var named = topic.IsGiven(parsed) ? await topic.PartitionsAsync(parsed, client, cancellation) : null;
            var resets = new List<Reset>();
            foreach (var name in groups)
            {
                var coordinator = new GroupCoordinator(client, name);
                var given = file is null ? null : file.GetValueOrDefault(name)
                    ?? throw new UsageException($"--from-file: the file has no offsets of group {name}");
                var partitions = given is null
                    ? named ?? await CommittedAsync(coordinator, io, cancellation)
                    : await TopicFlag.RequireAsync(
                        client, "--from-file", [.. given.Keys.Select(p => (p.Topic, (int[]?)[p.Partition]))], cancellation);
                var offsets = await target.ResolveAsync(parsed, coordinator, partitions, given, io, cancellation);
                resets.Add(new(coordinator, [.. offsets.OrderBy(o => o.Key.Topic, StringComparer.Ordinal).ThenBy(o => o.Key.Partition)]));
            }

            if (parsed.GetValue(execute))
                foreach (var reset in resets)
                    await ShareGroupOffsets.ChangeAsync(reset.Group, reset.Offsets.ToDictionary(), cancellation);
            else if (!parsed.GetValue(dryRun) && !parsed.GetValue(export))
                io.Warn("Nothing was changed. Add --execute to commit these offsets.");
            var output = cluster.Output(parsed, io);
            if (parsed.GetValue(export)) Export(output, resets, withGroup: onlyGroup is null);
            else Write(output, resets);
            return ExitCode.Ok;
        });
        return command;
    }

    private sealed record Reset(GroupCoordinator Group, List<KeyValuePair<TopicPartition, Offset>> Offsets);

    /// <param name="some">Null: all consumer groups.</param>
    private static async Task<List<string>> WithoutMembersAsync(
        KafkaClient client, IReadOnlyCollection<string>? some, CommandIo io, CancellationToken cancellation)
    {
        // Groups of Kafka Connect, for example, have another protocol type.
        some ??= [.. (await new GroupAdmin(client).ListAsync(cancellation))
            .Where(g => g.ProtocolType is "" or "consumer" or "share").Select(g => g.GroupId)];
        var idle = new List<string>();
        foreach (var name in some)
            if (await MembersOfAsync(client, name, io, cancellation) == 0) idle.Add(name);
            else io.Warn($"Group {name} has members. Its offsets are not changed.");
        return idle;
    }

    private static async Task<List<string>> RequireNoMembersAsync(
        KafkaClient client, string[] names, CommandIo io, CancellationToken cancellation)
    {
        foreach (var name in names)
            if (await MembersOfAsync(client, name, io, cancellation) is > 0 and var members)
                throw new KafkaException(ErrorCode.NonEmptyGroup, $"Group {name} has members ({members}); stop them first");
        return [.. names.Distinct()];
    }

    private static async Task<int> MembersOfAsync(KafkaClient client, string group, CommandIo io, CancellationToken cancellation)
    {
        try
        {
            return (await new GroupAdmin(client).DescribeAsync(group, cancellation)).Group.Members.Length;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            // A commit would make it a consumer group, and then its share consumers could not join.
            if ((await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Group, group, cancellation))
                .Any(c => c.ConfigSource is ConfigSource.GroupConfig && c.Name.StartsWith("share.", StringComparison.Ordinal)))
                throw new KafkaException(
                    ErrorCode.GroupIdNotFound, $"The share group {group} has no offsets before its first consumer. Set share.auto.offset.reset instead");
            io.Warn($"There is no group {group} yet. The first commit creates it.");
            return 0;
        }
    }

    /// <summary>The partitions in which the group has committed offsets, without those of deleted topics.</summary>
    private static async Task<List<TopicPartition>> CommittedAsync(
        GroupCoordinator group, CommandIo io, CancellationToken cancellation)
    {
        var committed = (await ShareGroupOffsets.FetchAsync(group, null, cancellation)).Keys.ToList();
        if (committed.Count == 0) return [];
        var metadata = await new TopicAdmin(group.Client).ListAsync([.. committed.Select(p => p.Topic).Distinct()], cancellation);
        foreach (var gone in committed.Where(p => metadata.Partition(p) is null))
            io.Warn($"{gone} no longer exists. The offset of group {group.GroupId} is not changed.");
        return committed.FindAll(p => metadata.Partition(p) is not null);
    }

    private static void Export(Output output, List<Reset> resets, bool withGroup)
    {
        foreach (var reset in resets)
            foreach (var (partition, offset) in reset.Offsets)
                output.Line(OffsetsFile.LineOf(withGroup ? reset.Group.GroupId : null, partition, offset));
    }

    private static void Write(Output output, List<Reset> resets)
    {
        var rows = resets.SelectMany(r => r.Offsets, (r, o) => (Group: r.Group.GroupId, Partition: o.Key, Offset: o.Value));
        if (output.IsJson)
            output.Json(rows.Select(r => new
            {
                group = r.Group,
                topic = r.Partition.Topic,
                partition = r.Partition.Partition,
                newOffset = r.Offset.Value,
            }));
        else output.Table(
            Columns,
            rows.Select(r => new object?[]
            {
                r.Group, r.Partition.Topic, r.Partition.Partition, r.Offset,
            }));
    }
}
