using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>groups delete-offsets</c>.</summary>
internal static class GroupsDeleteOffsets
{
    private static readonly string[] Columns = ["TOPIC", "PARTITION", "STATUS"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete-offsets", "Delete a consumer group's or share group's offsets for specific topics");
        var onlyShare = KafkaScripts.OnlyShare(command);
        var group = Names.One(command, "GROUP", "The group ID; the group must not be subscribed to the topics", "-g");
        var topic = new TopicFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (!topic.IsGiven) throw new UsageException("Give --topic");
            var partitions = await topic.PartitionsAsync(client, cancellation);
            var coordinator = new GroupCoordinator(client, group.Required);
            if (onlyShare.Value) await GroupsCommands.RequireShareGroupAsync(coordinator, cancellation);
            var committed = await ShareGroupOffsets.FetchAsync(coordinator, partitions, cancellation);
            var results = (await ShareGroupOffsets.DeleteAsync(coordinator, partitions, cancellation))
                .OrderBy(r => r.Key.Topic, StringComparer.Ordinal).ThenBy(r => r.Key.Partition)
                .Select(r => (r.Key, r.Value, Status: StatusOf(r.Value, committed.ContainsKey(r.Key)))).ToList();

            if (output.IsJson)
                output.Json(results.Select(r => new { Group = coordinator.GroupId, r.Key.Topic, r.Key.Partition, r.Status }));
            else output.Table(Columns, results.Select(r => new object?[] { r.Key.Topic, r.Key.Partition, r.Status }));
            KafkaException.ThrowIfError(results.Find(r => r.Value != ErrorCode.None).Value);
        });
    }

    private static string StatusOf(ErrorCode error, bool wasCommitted) =>
        error != ErrorCode.None ? ErrorTexts.NameOf(error) : wasCommitted ? "deleted" : "no offset";
}
