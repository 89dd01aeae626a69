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
        var command = new ClusterVerb(io, "reset-offsets", "Reset consumer group or share group offsets");
        var allGroups = command.Switch("--all-groups", "All groups with no active members");
        var allTopics = command.Switch("--all-topics", "All topics in which the group has committed offsets");
        var execute = command.Switch("--execute", "Commit the new offsets");
        var dryRun = command.Switch("--dry-run", "Show the new offsets without committing them (default)");
        var export = command.Switch("--export", "Print the new offsets as CSV, for use with --from-file");
        var onlyShare = KafkaScripts.OnlyShare(command);
        var topic = new TopicFlag(command);
        var target = new OffsetTarget(command);
        target.RequireOne();
        var group = Names.Any(command, "GROUP", "One or more groups, which must have no active members", "-g");
        return command.Runs(async (client, output, cancellation) =>
        {
            var names = group.All;
            if (names.Length > 0 == allGroups.Value) throw new UsageException("Specify one or more groups, or --all-groups");
            if (execute.Value && dryRun.Value)
                throw new UsageException("--execute and --dry-run are mutually exclusive");
            var onlyGroup = names.Length == 1 ? names[0] : null;
            var file = target.ReadFile(onlyGroup);
            if (new[] { topic.IsGiven, allTopics.Value, file is not null }.Count(given => given) != 1)
                throw new UsageException("Specify --topic, --all-topics or --from-file");

            var groups = allGroups.Value
                ? await WithoutMembersAsync(client, file?.Keys, onlyShare.Value, io, cancellation)
                : await RequireNoMembersAsync(client, names, onlyShare.Value, io, cancellation);
            var named = topic.IsGiven ? await topic.PartitionsAsync(client, cancellation) : null;
            var resets = new List<Reset>();
            foreach (var (name, isShare, _) in groups)
            {
                var coordinator = new GroupCoordinator(client, name);
                var given = file is null ? null : file.GetValueOrDefault(name)
                    ?? throw new UsageException($"--from-file: the file contains no offsets for group '{name}'");
                var partitions = given is null
                    ? named ?? await CommittedAsync(coordinator, io, cancellation)
                    : await TopicFlag.RequireAsync(
                        client, "--from-file", [.. given.Keys.Select(p => (p.Topic, (int[]?)[p.Partition]))], cancellation);
                var offsets = await target.ResolveAsync(
                    client, $"group '{name}'", () => ShareGroupOffsets.FetchAsync(coordinator, partitions, cancellation), partitions, given,
                    io, cancellation);
                var sorted = offsets.OrderBy(o => o.Key.Topic, StringComparer.Ordinal).ThenBy(o => o.Key.Partition);
                resets.Add(new(coordinator, isShare, [.. sorted]));
            }

            if (execute.Value)
                foreach (var reset in resets) await reset.ExecuteAsync(cancellation);
            else if (!dryRun.Value && !export.Value)
                io.Warn("Nothing was changed. Add --execute to commit these offsets.");
            if (export.Value) Export(output, resets, withGroup: onlyGroup is null);
            else output.Objects(Columns, resets.SelectMany(
                r => r.Offsets, (r, o) => new { Group = r.Group.GroupId, o.Key.Topic, o.Key.Partition, NewOffset = o.Value.Value }));
        });
    }

    /// <param name="IsShare">True if the group is a share group, or will be created as one.</param>
    private sealed record FoundGroup(string Name, bool IsShare, int Members);

    private sealed record Reset(GroupCoordinator Group, bool IsShare, List<KeyValuePair<TopicPartition, Offset>> Offsets)
    {
        public Task ExecuteAsync(CancellationToken cancellation) => IsShare
            ? ShareGroupOffsets.ChangeStartsAsync(Group, Offsets.ToDictionary(), cancellation)
            : ShareGroupOffsets.ChangeAsync(Group, Offsets.ToDictionary(), cancellation);
    }

    /// <param name="some">The groups to check, or null for all consumer groups and share groups.</param>
    private static async Task<List<FoundGroup>> WithoutMembersAsync(
        KafkaClient client, IReadOnlyCollection<string>? some, bool onlyShare, CommandIo io, CancellationToken cancellation)
    {
        // Groups of Kafka Connect, for example, have another protocol type.
        some ??= [.. (await new GroupAdmin(client).ListAsync(cancellation))
            .Where(g => g.ProtocolType is ShareGroupOffsets.GroupType || (!onlyShare && g.ProtocolType is ("" or "consumer")))
            .Select(g => g.GroupId)];
        var idle = new List<FoundGroup>();
        foreach (var name in some)
        {
            var state = await FindAsync(client, name, onlyShare, io, cancellation);
            if (state.Members == 0) idle.Add(state);
            else io.Warn($"Group '{name}' has active members, so its offsets were not changed.");
        }
        return idle;
    }

    private static async Task<List<FoundGroup>> RequireNoMembersAsync(
        KafkaClient client, string[] names, bool onlyShare, CommandIo io, CancellationToken cancellation)
    {
        var idle = new List<FoundGroup>();
        foreach (var name in names.Distinct())
        {
            var state = await FindAsync(client, name, onlyShare, io, cancellation);
            if (state.Members > 0)
                throw new KafkaException(ErrorCode.NonEmptyGroup, $"Group '{name}' has active members ({state.Members}); stop them first");
            idle.Add(state);
        }
        return idle;
    }

    private static async Task<FoundGroup> FindAsync(
        KafkaClient client, string name, bool onlyShare, CommandIo io, CancellationToken cancellation)
    {
        DescribeGroupsResponse.Group found;
        try
        {
            found = (await new GroupAdmin(client).DescribeAsync(name, cancellation)).Group;
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            // A commit would make the group a consumer group, and then its share consumers could not join.
            var isShare = onlyShare || await HasShareConfigsAsync(client, name, cancellation);
            io.Warn($"Group '{name}' does not exist yet. Resetting its offsets creates it as a {(isShare ? "share" : "consumer")} group.");
            return new(name, isShare, Members: 0);
        }
        if (onlyShare) await GroupsCommands.RequireShareGroupAsync(new(client, name), cancellation);
        return new(name, found.ProtocolType == ShareGroupOffsets.GroupType, found.Members.Length);
    }

    private static async Task<bool> HasShareConfigsAsync(KafkaClient client, string group, CancellationToken cancellation) =>
        (await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Group, group, cancellation))
        .Any(c => c.ConfigSource is ConfigSource.GroupConfig && c.Name.StartsWith("share.", StringComparison.Ordinal));

    /// <summary>The partitions in which the group has committed offsets, without those of deleted topics.</summary>
    private static async Task<List<TopicPartition>> CommittedAsync(
        GroupCoordinator group, CommandIo io, CancellationToken cancellation)
    {
        var committed = (await ShareGroupOffsets.FetchAsync(group, null, cancellation)).Keys.ToList();
        if (committed.Count == 0) return [];
        var metadata = await new TopicAdmin(group.Client).ListAsync([.. committed.Select(p => p.Topic).Distinct()], cancellation);
        foreach (var gone in committed.Where(p => metadata.Partition(p) is null))
            io.Warn($"Partition '{gone}' no longer exists. Its offset for group '{group.GroupId}' was not changed.");
        return committed.FindAll(p => metadata.Partition(p) is not null);
    }

    private static void Export(Output output, List<Reset> resets, bool withGroup)
    {
        foreach (var reset in resets)
            foreach (var (partition, offset) in reset.Offsets)
                output.Line(OffsetsFile.LineOf(withGroup ? reset.Group.GroupId : null, partition, offset));
    }
}
