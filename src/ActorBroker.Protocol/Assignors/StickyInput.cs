using System.Collections.Immutable;

namespace ActorBroker.Protocol.Assignors;

/// <summary>The input of the sticky assignors with numbers instead of names. Members are in the order of their ids, partitions in the order
/// of topic and index.</summary>
internal sealed class StickyInput
{
    public const int None = -1;

    /// <summary>Several members claim the partition in the same generation, so none can keep it.</summary>
    private const int Contested = -2;

    private readonly MemberSubscription[] _members;
    private readonly AssignableTopic[] _topics;
    private readonly int[] _firstPartitions;
    private readonly bool _racksMatter;
    private int[] _ownersBefore;

    public StickyInput(IReadOnlyCollection<AssignableTopic> topics, IReadOnlyCollection<MemberSubscription> members)
    {
        _members = [.. members.OrderBy(member => member.MemberId, StringComparer.Ordinal)];
        AssignableTopic[] sorted = [.. topics.OrderBy(topic => topic.Name, StringComparer.Ordinal)];
        var subscribers = Assignors.Subscribers.Of(sorted, _members);
        _topics = [.. sorted.Where((_, i) => subscribers[i].Count > 0)];
        Subscribers = [.. subscribers.Where(each => each.Count > 0)];
        _firstPartitions = new int[_topics.Length + 1];
        for (var i = 0; i < _topics.Length; i++) _firstPartitions[i + 1] = _firstPartitions[i] + _topics[i].Partitions;
        TopicOf = new int[_firstPartitions[^1]];
        for (var i = 0; i < _topics.Length; i++) TopicOf.AsSpan(_firstPartitions[i], _topics[i].Partitions).Fill(i);
        _racksMatter = Racks.Matter(
            _members.Select(member => member.Rack).OfType<string>().ToHashSet(),
            [.. Enumerable.Range(0, Partitions).Select(RacksOf)]);
        _ownersBefore = FindOwners();
    }

    public int Members => _members.Length;

    public int Partitions => TopicOf.Length;

    public int Topics => _topics.Length;

    /// <summary>The members that subscribe to each topic. Topics without subscribers are left out.</summary>
    public List<int>[] Subscribers { get; }

    /// <summary>The topic of each partition.</summary>
    public int[] TopicOf { get; }

    public bool HasEqualSubscriptions => Array.TrueForAll(Subscribers, each => each.Count == Members);

    public bool RacksMatter => _racksMatter;

    public IEnumerable<int> PartitionsOf(int topic) => Enumerable.Range(_firstPartitions[topic], _topics[topic].Partitions);

    public int IndexInTopic(int partition) => partition - _firstPartitions[TopicOf[partition]];

    /// <summary>The member that owned the partition last, or <see cref="None"/>.</summary>
    public int OwnerBefore(int partition) => Math.Max(_ownersBefore[partition], None);

    /// <summary>The input of the next rebalance, if the members now get these partitions.</summary>
    public StickyInput After(int[] owners)
    {
        var next = (StickyInput)MemberwiseClone();
        next._ownersBefore = owners;
        return next;
    }

    /// <summary>Returns whether a member loses a partition to another member.</summary>
    public bool Revokes(int[] owners) => owners.Where((owner, partition) => IsOwnedByAnother(partition, owner)).Any();

    /// <returns>The new owners, but <see cref="None"/> for partitions that another member must revoke before.</returns>
    public int[] WithoutRevoked(int[] owners) =>
        [.. owners.Select((owner, partition) => IsOwnedByAnother(partition, owner) ? None : owner)];

    /// <summary>The member is on a rack without a replica of the partition.</summary>
    public bool IsFar(int member, int partition) => _racksMatter && _members[member].Rack is { } rack && !RacksOf(partition).Contains(rack);

    /// <param name="owners">The owner of each partition.</param>
    /// <returns>The number of partitions whose owner is far.</returns>
    public int CountFar(int[] owners) => owners.Where((owner, partition) => IsFar(owner, partition)).Count();

    /// <summary>The member is on a rack with a replica of the partition.</summary>
    public bool IsNear(int member, int partition) => _racksMatter && _members[member].Rack is { } rack && RacksOf(partition).Contains(rack);

    /// <param name="owners">The owner of each partition, or <see cref="None"/>.</param>
    public Dictionary<string, List<TopicPartition>> AssignmentOf(int[] owners)
    {
        var assignment = _members.ToDictionary(member => member.MemberId, _ => new List<TopicPartition>());
        for (var partition = 0; partition < owners.Length; partition++)
        {
            if (owners[partition] == None) continue;
            assignment[_members[owners[partition]].MemberId].Add(new(_topics[TopicOf[partition]].Name, IndexInTopic(partition)));
        }
        return assignment;
    }

    private IReadOnlySet<string> RacksOf(int partition)
    {
        var racks = _topics[TopicOf[partition]].Racks;
        return racks.Count == 0 ? ImmutableHashSet<string>.Empty : racks[IndexInTopic(partition)];
    }

    private bool IsOwnedByAnother(int partition, int member) =>
        _ownersBefore[partition] != None && _ownersBefore[partition] != member;

    /// <summary>If several members claim a partition, the one of the latest generation owned it.</summary>
    private int[] FindOwners()
    {
        var topics = new Dictionary<string, int>(_topics.Length);
        for (var i = 0; i < _topics.Length; i++) topics.Add(_topics[i].Name, i);
        var owners = new int[Partitions];
        Array.Fill(owners, None);
        var generations = new int[Partitions];
        for (var member = 0; member < Members; member++)
        {
            var generation = _members[member].OwnedGeneration;
            foreach (var (name, index) in _members[member].Owned)
            {
                if (!topics.TryGetValue(name, out var topic) || (uint)index >= (uint)_topics[topic].Partitions) continue;
                var partition = _firstPartitions[topic] + index;
                if (owners[partition] == member) continue;
                if (owners[partition] == None || generation > generations[partition])
                {
                    owners[partition] = member;
                    generations[partition] = generation;
                }
                else if (generation == generations[partition]) owners[partition] = Contested;
            }
        }
        return owners;
    }
}
