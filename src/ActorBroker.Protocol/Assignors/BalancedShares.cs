namespace ActorBroker.Protocol.Assignors;

/// <summary>The sticky assignment if members subscribe to different topics: first members keep what they own, then the free partitions go
/// to the members with the fewest, and then partitions move while a move brings two members closer together.</summary>
/// <remarks>Each move lowers the sum of the squared counts, so the moves end.</remarks>
internal sealed class BalancedShares
{
    private readonly StickyInput _input;
    private readonly bool _keepsFar;
    private readonly int[] _owners;
    private readonly int[] _counts;

    /// <summary>The partitions by topic, topics with the fewest subscribers first.</summary>
    private readonly int[] _partitions;

    /// <summary>The owners before the first move.</summary>
    private int[] _homes = [];

    /// <summary>The partitions that have left their first owner, by topic, first owner and new owner. Some have moved again
    /// since.</summary>
    private readonly Dictionary<(int Topic, int Home, int Owner), Stack<int>> _away = [];

    public BalancedShares(StickyInput input, bool keepsFar)
    {
        _input = input;
        _keepsFar = keepsFar;
        _owners = new int[input.Partitions];
        Array.Fill(_owners, StickyInput.None);
        _counts = new int[input.Members];
        _partitions =
        [
            .. Enumerable.Range(0, input.Topics).OrderBy(topic => input.Subscribers[topic].Count)
                .SelectMany(input.PartitionsOf),
        ];
    }

    /// <returns>The new owner of each partition.</returns>
    public int[] Divide()
    {
        var isRevoked = KeepOwned();
        int[] free = [.. _partitions.Where(partition => _owners[partition] == StickyInput.None)];
        foreach (var partition in free)
            if (_input.RacksMatter && FindLeast(partition, isNear: true) is not StickyInput.None and var member) Assign(partition, member);
        foreach (var partition in free)
            if (_owners[partition] == StickyInput.None) Assign(partition, FindLeast(partition));

        _homes = [.. _owners];
        if (!isRevoked) Balance(free); // Moving a new partition costs no member anything.
        Balance(_partitions);
        return _owners;
    }

    /// <returns>True if a member has lost partitions, because it no longer subscribes to their topic or is on another rack.</returns>
    private bool KeepOwned()
    {
        var isRevoked = false;
        foreach (var partition in _partitions)
        {
            var owner = _input.OwnerBefore(partition);
            if (owner == StickyInput.None) continue;
            var isSubscribed = _input.Subscribers[_input.TopicOf[partition]].BinarySearch(owner) >= 0;
            if (isSubscribed && (_keepsFar || !_input.IsFar(owner, partition))) Assign(partition, owner);
            else isRevoked = true;
        }
        return isRevoked;
    }

    private void Balance(int[] partitions)
    {
        bool hasMoved;
        do
        {
            hasMoved = false;
            var topic = -1;
            var least = StickyInput.None;
            foreach (var partition in partitions)
            {
                if (_input.TopicOf[partition] != topic)
                {
                    topic = _input.TopicOf[partition];
                    least = FindLeast(partition);
                }

                if (_counts[_owners[partition]] <= _counts[least] + 1) continue;
                Move(partition, least);
                hasMoved = true;
                least = FindLeast(partition);
            }
        }
        while (hasMoved);
    }

    /// <summary>Moves a partition, but never two partitions of a topic in opposite directions.</summary>
    private void Move(int partition, int to)
    {
        var home = _homes[partition];
        if (TakeAway(_input.TopicOf[partition], to, home) is { } returning)
        {
            Reassign(returning, to);
            Reassign(partition, home);
            return;
        }
        Reassign(partition, to);
        if (to == home) return;
        var key = (_input.TopicOf[partition], home, to);
        if (!_away.TryGetValue(key, out var away)) _away.Add(key, away = []);
        away.Push(partition);
    }

    /// <summary>Finds a partition that has moved from its home to that owner.</summary>
    private int? TakeAway(int topic, int home, int owner)
    {
        if (!_away.TryGetValue((topic, home, owner), out var away)) return null;
        while (away.TryPop(out var partition))
            if (_owners[partition] == owner) return partition;
        return null;
    }

    /// <summary>Finds the first subscriber with the fewest partitions.</summary>
    /// <param name="isNear">Leaves out members on a rack without a replica.</param>
    private int FindLeast(int partition, bool isNear = false)
    {
        var least = StickyInput.None;
        foreach (var member in _input.Subscribers[_input.TopicOf[partition]])
            if ((least == StickyInput.None || _counts[member] < _counts[least]) && !(isNear && _input.IsFar(member, partition)))
                least = member;
        return least;
    }

    private void Assign(int partition, int member)
    {
        _owners[partition] = member;
        _counts[member]++;
    }

    private void Reassign(int partition, int member)
    {
        _counts[_owners[partition]]--;
        Assign(partition, member);
    }
}
