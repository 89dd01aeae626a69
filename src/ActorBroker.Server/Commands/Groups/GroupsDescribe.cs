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
    /// <summary>The groups that are read in parallel, because each group needs about ten requests, one after the other.</summary>
    private const int GroupsAtOnce = 50;

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "describe", "Describe consumer groups: their offsets and lag, members, or state");
        var all = command.Switch("--all-groups", "All groups");
        var offsets = command.Switch("--offsets", "Show offset and lag of each partition; the default");
        var members = command.Switch("--members", "Show the members and how many partitions each reads");
        var state = command.Switch("--state", "Show coordinator, assignor, state, number of members, lag and type");
        var verbose = command.Switch(
            "--verbose",
            "With --members: show epochs, partitions, subscriptions, and whether the member uses the consumer protocol (UPGRADED); "
            + "with --state: show epochs and the group's own configs");
        var group = Names.Any(command, "GROUP", "One group or several", "-g");
        command.Validators.Add(result =>
        {
            if (new[] { offsets, members, state }.Count(result.GetValue) > 1)
                result.AddError("Give only one of --offsets, --members and --state");
        });
        return command.Runs(async (client, output, cancellation) =>
        {
            var admin = new GroupAdmin(client);
            var names = all.Value
                ? [.. (await admin.ListAsync(cancellation)).Select(g => g.GroupId)]
                : group.All;
            if (names.Length == 0 && !all.Value)
                throw new UsageException("Give groups or --all-groups");

            var groups = await ReadAsync(client, names, areListed: all.Value, needLags: !members.Value, cancellation);
            var tables = new GroupTables(output, verbose.Value);
            if (members.Value) tables.Members(groups.ConvertAll(g => g.Group));
            else if (state.Value)
                tables.States(
                    groups,
                    verbose.Value || output.IsJson
                        ? await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Group, names, cancellation)
                        : []);
            else
            {
                if (!output.IsJson)
                    foreach (var idle in groups.Where(g => g.Group.Group.Members.Length == 0))
                        io.Warn($"Consumer group '{idle.Group.Group.GroupId}' has no active members.");
                tables.Offsets(groups);
            }
        });
    }

    /// <param name="areListed">True if the broker has listed these groups. A group that was deleted since then is left out.</param>
    /// <param name="needLags">True to read the lags. Otherwise the lists of partitions are empty.</param>
    /// <exception cref="KafkaException">There is no such group.</exception>
    public static async Task<List<GroupLags>> ReadAsync(
        KafkaClient client, string[] names, bool areListed, bool needLags, CancellationToken cancellation)
    {
        var groups = new List<GroupLags>();
        foreach (var some in names.Chunk(GroupsAtOnce)) groups.AddRange((await Task.WhenAll(some.Select(ReadAsync))).OfType<GroupLags>());
        return groups;

        async Task<GroupLags?> ReadAsync(string name)
        {
            try
            {
                var group = await new GroupAdmin(client).DescribeAsync(name, cancellation);
                var partitions = needLags ? await GroupLag.ReadAsync(client, group, cancellation) : [];
                return group.IsUnknown && partitions.Count == 0
                    ? throw new KafkaException(ErrorCode.GroupIdNotFound, $"There is no group {name}")
                    : new(group, partitions);
            }
            catch (KafkaException e) when (areListed && e.Code == ErrorCode.GroupIdNotFound)
            {
                return null; // The group was deleted after the broker listed it.
            }
        }
    }
}

/// <summary>A group and its lag in each partition.</summary>
internal sealed record GroupLags(GroupDescription Group, List<GroupLag> Partitions);
