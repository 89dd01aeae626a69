namespace ActorBroker.Protocol.Assignors;

/// <summary>The ranges into which <see cref="RangeAssignor"/> divides one topic. Members are positions in the list of its
/// subscribers.</summary>
internal sealed class RangesOfTopic
{
    private const int None = -1;

    private readonly AssignableTopic _topic;
    private readonly MemberSubscription[] _members;
    private readonly int[] _owners;
    private readonly int[] _counts;
    private readonly int _share;

    /// <summary>This many further members get one partition more than <see cref="_share"/>.</summary>
    private int _extras;

    public RangesOfTopic(AssignableTopic topic, List<int> subscribers, List<MemberSubscription> members)
    {
        _topic = topic;
        _members = [.. subscribers.Select(member => members[member])];
        _owners = new int[topic.Partitions];
        Array.Fill(_owners, None);
        _counts = new int[_members.Length];
        if (_members.Length > 0) (_share, _extras) = Math.DivRem(topic.Partitions, _members.Length);
        RacksMatter = Racks.Matter(_members.Select(member => member.Rack).OfType<string>().ToHashSet(), topic.Racks);
    }

    public static IEqualityComparer<RangesOfTopic> Copartitioned { get; } = EqualityComparer<RangesOfTopic>.Create(
        (a, b) => a!.Partitions == b!.Partitions && a._members.AsSpan().SequenceEqual(b._members),
        topic => HashCode.Combine(topic.Partitions, topic.Members));

    public bool RacksMatter { get; }

    public int Partitions => _owners.Length;

    public int Members => _members.Length;

    public bool HasRoom(int member) => _counts[member] < _share + (_extras > 0 ? 1 : 0);

    public bool MatchesRack(int member, int partition) =>
        _members[member].Rack is not { } rack || (_topic.Racks.Count > 0 && _topic.Racks[partition].Contains(rack));

    public void Assign(int partition, int member)
    {
        _owners[partition] = member;
        if (++_counts[member] > _share) _extras--;
    }

    public void AssignWithinRacks()
    {
        for (var member = 0; member < Members; member++)
            for (var partition = 0; partition < Partitions && HasRoom(member); partition++)
                if (_owners[partition] == None && MatchesRack(member, partition)) Assign(partition, member);
    }

    public void AssignRest()
    {
        var member = 0;
        for (var partition = 0; partition < Partitions && Members > 0; partition++)
        {
            if (_owners[partition] != None) continue;
            while (!HasRoom(member)) member++;
            Assign(partition, member);
        }
    }

    public void AddTo(Dictionary<string, List<TopicPartition>> assignment)
    {
        for (var partition = 0; partition < Partitions; partition++)
            if (_owners[partition] is not None and var member) assignment[_members[member].MemberId].Add(new(_topic.Name, partition));
    }
}
