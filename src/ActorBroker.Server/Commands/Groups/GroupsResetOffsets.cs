using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups reset-offsets</c> shows new offsets of groups, and commits them with <c>--execute</c>.</summary>
/// <remarks>Nothing is committed before the new offsets of all groups are known.</remarks>
internal static class GroupsResetOffsets
{
    private static readonly string[] Columns = ["GROUP", "TOPIC", "PARTITION", "NEW-OFFSET"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "reset-offsets", "Change the offsets of consumer groups and share groups");
        var allGroups = command.Switch("--all-groups", "All groups without members");
        var allTopics = command.Switch("--all-topics", "All topics in which the group has committed offsets");
        var execute = command.Switch("--execute", "Commit the new offsets");
        var dryRun = command.Switch("--dry-run", "Only show the new offsets; the default");
        var export = command.Switch("--export", "Write the new offsets as CSV, for --from-file");
        var topic = new TopicFlag(command);
        var target = new OffsetTarget(command);
        command.Validators.Add(result =>
        {
            if (target.All.Count(flag => result.GetResult(flag) is not null) != 1)
                result.AddError($"Give exactly one of {string.Join(", ", target.All.Select(flag => flag.Name))}");
        });
        var group = Names.Any(command, "GROUP", "One group or several, which must have no members", "-g");
        return command.Runs(async (client, output, cancellation) =>
        {
            var names = group.All;
            if (names.Length > 0 == allGroups.Value) throw new UsageException("Give groups or --all-groups");
            if (execute.Value && dryRun.Value)
                throw new UsageException("--execute and --dry-run exclude each other");
            var onlyGroup = names.Length == 1 ? names[0] : null;
            var file = target.ReadFile(onlyGroup);
            if (new[] { topic.IsGiven, allTopics.Value, file is not null }.Count(given => given) != 1)
                throw new UsageException("Give --topic, --all-topics or --from-file");

            var groups = allGroups.Value
                ? await WithoutMembersAsync(client, file?.Keys, io, cancellation)
                : await RequireNoMembersAsync(client, names, io, cancellation);
            var named = topic.IsGiven ? await topic.PartitionsAsync(client, cancellation) : null;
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
                var offsets = await target.ResolveAsync(coordinator, partitions, given, io, cancellation);
                resets.Add(new(coordinator, [.. offsets.OrderBy(o => o.Key.Topic, StringComparer.Ordinal).ThenBy(o => o.Key.Partition)]));
            }

            if (execute.Value)
                foreach (var reset in resets)
                    await ShareGroupOffsets.ChangeAsync(reset.Group, reset.Offsets.ToDictionary(), cancellation);
            else if (!dryRun.Value && !export.Value)
                io.Warn("Nothing was changed. Add --execute to commit these offsets.");
            if (export.Value) Export(output, resets, withGroup: onlyGroup is null);
            else output.Objects(Columns, resets.SelectMany(
                r => r.Offsets, (r, o) => new { Group = r.Group.GroupId, o.Key.Topic, o.Key.Partition, NewOffset = o.Value.Value }));
        });
    }

    private sealed record Reset(GroupCoordinator Group, List<KeyValuePair<TopicPartition, Offset>> Offsets);

    /// <param name="some">The groups to check, or null for all consumer groups and share groups.</param>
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
            // A commit would make the group a consumer group, and then its share consumers could not join.
            if ((await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Group, group, cancellation))
                .Any(c => c.ConfigSource is ConfigSource.GroupConfig && c.Name.StartsWith("share.", StringComparison.Ordinal)))
                throw new KafkaException(
                    ErrorCode.GroupIdNotFound,
                    $"The share group {group} has no offsets before its first consumer. Set share.auto.offset.reset instead");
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
}
