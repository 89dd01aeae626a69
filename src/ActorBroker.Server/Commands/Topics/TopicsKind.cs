using System.CommandLine;
using ActorBroker.Client.Admin;
using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics set-kind</c> and <c>remove-kind</c>.</summary>
internal static class TopicsKind
{
    public static Command Set(CommandIo io)
    {
        var kinds = Enum.GetValues<TopicKind>().Where(each => each != TopicKind.Plain && TopicKinds.Of(each).IsDeclaredByClients)
            .ToDictionary(each => each.Name());
        var command = new ClusterVerb(io, "set-kind", "Protect an existing topic that holds application state");
        var kind = command.Flag<string>("--kind", "What the topic is used for", required: true);
        kind.AcceptOnlyFromAmong([.. kinds.Keys]);
        var owner = command.Flag<string?>("--owner", "The name of the owning application or step, shown in error messages", "NAME");
        var topic = Names.One(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = topic.Required;
            await new TopicAdmin(client).SetKindAsync(name, kinds[kind.Value], owner.Value ?? "", cancellation);
            output.Result(new { topic = name, kind = kind.Value }, $"Set the kind of topic '{name}' to {kind.Value}.");
        });
    }

    public static Command Remove(CommandIo io)
    {
        var command = new ClusterVerb(
            io, "remove-kind", "Convert a managed topic to a plain topic. Its records are kept, but any associated queue is deleted and "
                + "any exchange is detached");
        var force = command.Switch("--force", "Required for a queue or exchange topic, because the position and bindings are lost");
        var topic = Names.One(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            var name = topic.Required;
            var topics = new TopicAdmin(client);
            var kind = (await topics.ListAsync([name], cancellation)).Topic(name)?.Kind ?? TopicKind.Plain;
            var loss = Enum.IsDefined(kind) ? TopicKinds.Of(kind).RemovalLoss : null;
            if (loss is not null && !force.Value)
                throw new InvalidDataException(
                    $"Converting '{name}' to a plain topic {loss}. The topic keeps its records. To proceed, add --force.");
            await topics.SetKindAsync(name, TopicKind.Plain, owner: "", cancellation);
            var effect = loss is null ? "" : $" This {loss}. The topic keeps its records, and retention.consumed is now disabled.";
            output.Result(new { topic = name, kind = TopicKind.Plain.Name() }, $"Topic '{name}' is now a plain topic.{effect}");
        });
    }
}
