using ActorBroker.Core.Sinks;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>What the committed offsets of a sink's group say about the sink.</summary>
/// <param name="Problem">The problem of the first partition that fails, or null if none fails.</param>
internal sealed record SinkState(string Name, string? Problem)
{
    /// <returns>Null if no sink has committed the group's offsets.</returns>
    public static SinkState? Of(OffsetFetchResponse.Group group)
    {
        if (!group.GroupId.StartsWith(Sink.GroupPrefix, StringComparison.Ordinal)) return null;
        var notes = group.Topics.SelectMany(topic => topic.Partitions).Select(p => SinkNote.Read(p.Metadata)).OfType<SinkNote>().ToList();
        return notes.Count == 0 ? null : new(group.GroupId[Sink.GroupPrefix.Length..], notes.Find(n => n.Problem is not null)?.Problem);
    }

    /// <summary>Replaces the advice for programs, because a sink has no members.</summary>
    public IEnumerable<Advice> Advice => Problem is null
        ? []
        : [new($"The sink tries again, because {Problem.TrimEnd('.')}. This command shows each partition:", "actorbroker sinks describe "
            + LagAdvisor.Quote(Name))];
}
