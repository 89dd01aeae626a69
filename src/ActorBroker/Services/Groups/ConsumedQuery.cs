using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Groups;

/// <summary>Asks all groups of a coordinator how far they have consumed some topics. The last group that answers sends the result. If a
/// group does not answer, there is no result, and no record is deleted until the next check.</summary>
internal sealed class ConsumedQuery
{
    private readonly Lock _gate = new();
    private readonly ConsumedOffsets _offsets = new();
    private readonly FindConsumed _find;
    private readonly IActorRef _asker;
    private readonly MetadataImage _image;
    private int _missing;

    /// <summary>The topics of the query, or null until the first group responds.</summary>
    private HashSet<TopicId>? _wanted;

    private ConsumedQuery(FindConsumed find, IActorRef asker, MetadataImage image, int groups)
    {
        _find = find;
        _asker = asker;
        _image = image;
        _missing = groups;
    }

    /// <param name="asker">Receives <see cref="ConsumedFound"/>.</param>
    public static void Send(FindConsumed find, IActorRef asker, MetadataImage image, IReadOnlyDictionary<string, IActorRef> groups)
    {
        if (groups.Count == 0) asker.Tell(new ConsumedFound(find.Check, []));
        var query = new ConsumedQuery(find, asker, image, groups.Count);
        foreach (var (name, actor) in groups) actor.Tell(new OfGroup(name, query));
    }

    private void Add(Group group)
    {
        lock (_gate)
        {
            // There may be thousands of queues and thousands of groups, but a group has offsets in only a few topics.
            _wanted ??= [.. _find.Topics];
            foreach (var name in group.TopicsWithOffsets)
                if (_image.Topic(name) is { } topic && _wanted.Contains(topic.Id))
                    _offsets.Add(topic.Id, topic.Partitions.Length, group.CommittedIn(name));
            if (--_missing > 0) return;
        }
        _asker.Tell(new ConsumedFound(_find.Check, _offsets.All));
    }

    private sealed class OfGroup(string group, ConsumedQuery all) : GroupQuery(group)
    {
        public override void Read(Group? group)
        {
            if (group is not null) all.Add(group); // A null group is being deleted, or another broker will coordinate it.
        }

        public override void Refuse(ErrorCode error) { }
    }
}
