using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>A queue, an exchange or a sink with its positions. The dashboard lists it among the groups, because it has a lag too.</summary>
internal sealed record OwnerState(OwnerKind Kind, string Name, List<DescribedPosition> Positions)
{
    public string Noun => Kind.ToString().ToLowerInvariant();

    /// <summary>The problem of the first partition that fails, or null if none fails.</summary>
    public string? Problem => Positions.Find(position => position.Problem is not null)?.Problem;

    public string State => Problem is null ? Kind.ToString() : $"Failing {Noun}";

    /// <summary>Replaces the advice for applications, because the broker itself consumes the topic.</summary>
    public IEnumerable<Advice> Advice => Problem is null
        ? []
        : [new($"The {Noun} tries again, because {Problem.TrimEnd('.')}. This command shows each partition:", Command)];

    private string Command => Kind is OwnerKind.Sink
        ? $"actorbroker sinks describe {Shell.Quote(Name)}"
        : $"actorbroker positions list --topic {Shell.Quote(Positions[0].Topic)}";

    /// <summary>Returns the owners by their names in the list of groups, such as <c>sink:archive</c>.</summary>
    public static Dictionary<string, OwnerState> ByListedName(List<DescribedPosition> positions, List<ListGroupsResponse.Group> groups)
    {
        var taken = groups.Select(group => group.GroupId).ToHashSet();
        Dictionary<string, OwnerState> owners = [];
        foreach (var own in positions.GroupBy(position => (position.Kind, position.Owner)))
        {
            var owner = new OwnerState(own.Key.Kind, own.Key.Owner, [.. own]);
            var name = $"{owner.Noun}:{owner.Name}";
            while (!taken.Add(name)) name += "'"; // A group may have any id.
            owners.Add(name, owner);
        }
        return owners;
    }

    public Dictionary<TopicPartition, long> Offsets() =>
        Positions.ToDictionary(position => new TopicPartition(position.Topic, position.Partition), position => position.Offset.Value);
}
