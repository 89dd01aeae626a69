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
        var cluster = new ClusterFlags();
        var topic = new TopicFlag();
        var group = Names.One("GROUP", "The group, whose members must not subscribe to the topics", "-g");
        var command = new Command("delete-offsets", "Delete the offsets of a consumer group or share group in some topics");
        group.AddTo(command);
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            if (!topic.IsGiven(parsed)) throw new UsageException("Give --topic");
            await using var client = cluster.Connect(parsed, io, cluster.Settings(parsed));
            var partitions = await topic.PartitionsAsync(parsed, client, cancellation);
            var coordinator = new GroupCoordinator(client, group.Single(parsed)!);
            var committed = await ShareGroupOffsets.FetchAsync(coordinator, partitions, cancellation);
            var results = (await ShareGroupOffsets.DeleteAsync(coordinator, partitions, cancellation))
                .OrderBy(r => r.Key.Topic, StringComparer.Ordinal).ThenBy(r => r.Key.Partition)
                .Select(r => (r.Key, r.Value, Status: StatusOf(r.Value, committed.ContainsKey(r.Key)))).ToList();

            var output = cluster.Output(parsed, io);
            if (output.IsJson)
                output.Json(results.Select(r => new
                {
                    group = coordinator.GroupId,
                    topic = r.Key.Topic,
                    partition = r.Key.Partition,
                    status = r.Status,
                }));
            else output.Table(
                Columns,
                results.Select(r => new object?[] { r.Key.Topic, r.Key.Partition, r.Status }));
            var error = results.Find(r => r.Value != ErrorCode.None).Value;
            KafkaException.ThrowIfError(error);
            return ExitCode.Ok;
        });
        return command;
    }

    private static string StatusOf(ErrorCode error, bool wasCommitted) =>
        error != ErrorCode.None ? ErrorTexts.NameOf(error) : wasCommitted ? "deleted" : "no offset";
}
