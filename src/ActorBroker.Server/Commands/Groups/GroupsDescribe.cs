using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups describe</c> shows the offsets and lag, the members, or the state of groups.</summary>
internal static class GroupsDescribe
{
    /// <summary>The groups that are read in parallel, because each group needs several requests, one after the other.</summary>
    public const int GroupsAtOnce = 50;

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Describe consumer groups: their offsets and lag, members, or state");
        var all = command.Switch("--all-groups", "All groups");
        var offsets = command.Switch("--offsets", "Show the offset and lag for each partition (default)");
        var members = command.Switch("--members", "Show the members and how many partitions each reads");
        var state = command.Switch("--state", "Show the coordinator, assignor, state, member count, lag and type");
        var verbose = command.Switch(
            "--verbose",
            "With --members: show epochs, partitions, subscriptions, and whether the member uses the consumer protocol (UPGRADED); with "
            + "--state: show epochs and config overrides");
        var group = Names.Any(command, "GROUP", "One or more groups", "-g");
        command.Validators.Add(result =>
        {
            if (new[] { offsets, members, state }.Count(result.GetValue) > 1)
                result.AddError("Specify only one of --offsets, --members and --state");
        });
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new GroupAdmin(client);
            var names = all.Value
                ? [.. (await admin.ListAsync(cancellation)).Select(g => g.GroupId)]
                : group.All;
            if (names.Length == 0 && !all.Value)
                throw new UsageException("Specify one or more groups, or --all-groups");

            var groups = await DescribeAsync(client, names, areListed: all.Value, cancellation);
            var tables = new GroupTables(output, verbose.Value);
            if (members.Value)
            {
                if (!all.Value && groups.Find(each => each.IsUnknown) is { } unknown) throw NotFound(unknown);
                tables.Members(groups);
                return;
            }

            var lags = await GroupLag.ReadAsync(client, groups, io.Warn, cancellation);
            if (!all.Value && lags.Find(IsMissing) is { } missing) throw NotFound(missing.Group);
            lags.RemoveAll(IsMissing);
            if (state.Value)
            {
                var needsConfigs = verbose.Value || output.IsJson;
                var configs = needsConfigs ? await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Group, names, cancellation) : [];
                tables.States(lags, configs);
                return;
            }
            if (!output.IsJson)
                foreach (var idle in groups.Where(g => g.Group.Members.Length == 0))
                    io.Warn($"Consumer group '{idle.Group.GroupId}' has no active members.");
            tables.Offsets(lags);
        });
    }

    /// <summary>Older Kafka brokers describe a group that does not exist, and also one that only has offsets, as dead.</summary>
    public static bool IsMissing(GroupLag group) => group.Group.IsUnknown && !group.Partitions.Any();

    public static KafkaException NotFound(GroupDescription group) =>
        new(ErrorCode.GroupIdNotFound, $"Group '{group.Group.GroupId}' does not exist");

    /// <param name="areListed">True if the broker has listed these groups. A group that was deleted since then is left out.</param>
    /// <exception cref="KafkaException">There is no such group.</exception>
    public static async Task<List<GroupDescription>> DescribeAsync(
        KafkaClient client, string[] names, bool areListed, CancellationToken cancellation)
    {
        var groups = new List<GroupDescription>();
        foreach (var some in names.Chunk(GroupsAtOnce))
            groups.AddRange((await Task.WhenAll(some.Select(DescribeOneAsync))).OfType<GroupDescription>());
        return groups;

        async Task<GroupDescription?> DescribeOneAsync(string name)
        {
            try
            {
                return await new GroupAdmin(client).DescribeAsync(name, cancellation);
            }
            catch (KafkaException e) when (areListed && e.Code == ErrorCode.GroupIdNotFound)
            {
                return null; // The group was deleted after the broker listed it.
            }
        }
    }
}
