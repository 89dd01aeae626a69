using System.CommandLine;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups alter</c>, <c>delete</c> and <c>history</c>.</summary>
internal static class GroupsCommands
{
    public static Command Alter(CommandIo io)
    {
        var command = new ClusterVerb(io, "alter", "Change a consumer group's configuration");
        var group = Names.One(command, "GROUP", "The group ID; the group does not have to exist yet", "-g");
        var configs = new ConfigFlags(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            var changes = configs.Changes();
            if (changes.Length == 0) throw new UsageException("Specify --config or --delete-config");
            var name = group.Required;
            await new ConfigAdmin(client).AlterAsync(ConfigResourceType.Group, name, changes, cancellation);
            if (!await new GroupAdmin(client).ExistsAsync(name, cancellation))
                io.Warn($"Group '{name}' does not exist yet. The configs will apply when its first member joins.");
            output.Result(new { group = name, altered = true }, $"Altered group {name}.");
        });
    }

    public static Command Delete(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete", "Delete empty consumer groups and their offsets");
        var onlyShare = KafkaScripts.OnlyShare(command);
        var group = Names.OneOrMore(command, "GROUP", "One or more groups", "-g");
        return command.Runs(async (client, output, cancellation) =>
        {
            foreach (var name in group.All)
            {
                if (onlyShare.Value) await RequireShareGroupAsync(new(client, name), cancellation);
                await new GroupAdmin(client).DeleteAsync(name, cancellation);
                output.Result(new { group = name, deleted = true }, $"Deleted group {name}.");
            }
        });
    }

    /// <summary><c>groups history</c> shows when and why a group rebalanced. Only ActorBroker supports it.</summary>
    public static Command History(CommandIo io)
    {
        var command = new ClusterVerb(io, "history", "Show when and why a group rebalanced, oldest first");
        var group = Names.One(command, "GROUP", "The group", "-g");
        return command.Runs(async (client, output, cancellation) =>
        {
            var rebalances = await new GroupAdmin(client).HistoryAsync(group.Required, cancellation);
            output.Objects(["TIME", "GENERATION", "#MEMBERS", "REASONS"], rebalances.Select(r => new
            {
                time = TimeOf(r.TimestampMs),
                generation = r.Generation,
                members = r.Members,
                reasons = output.IsJson ? (object)r.Reasons : string.Join("; ", r.Reasons),
            }));
        });
    }

    /// <exception cref="KafkaException">The group does not exist, or has another type.</exception>
    public static async Task RequireShareGroupAsync(GroupCoordinator group, CancellationToken cancellation)
    {
        if (await ShareGroupOffsets.DescribeAsync(group, cancellation) is null)
            throw new KafkaException(ErrorCode.GroupIdNotFound, $"Group '{group.GroupId}' is not a share group");
    }

    private static string TimeOf(long timestampMs) =>
        DateTimeOffset.FromUnixTimeMilliseconds(timestampMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
}
