namespace ActorBroker.Protocol.Assignors;

/// <summary>The sticky assignment if all members subscribe to the same topics: of n partitions each of m members gets n / m, and
/// n % m members get one more.</summary>
internal sealed class EqualShares
{
    private readonly StickyInput _input;
    private readonly bool _keepsFar;
    private readonly int[] _owners;
    private readonly int[] _counts;
    private readonly int _share;

    /// <summary>This many further members get one partition more than <see cref="_share"/>.</summary>
    private int _extras;

    /// <summary>These members have fewer partitions than <see cref="_share"/>.</summary>
    private readonly List<int> _below = [];

    /// <summary>These members have <see cref="_share"/> partitions, and may get one more.</summary>
    private readonly List<int> _full = [];

    public EqualShares(StickyInput input, bool keepsFar)
    {
        _input = input;
        _keepsFar = keepsFar;
        _owners = new int[input.Partitions];
        Array.Fill(_owners, StickyInput.None);
        _counts = new int[input.Members];
        if (input.Members > 0) (_share, _extras) = Math.DivRem(input.Partitions, input.Members);
    }

    /// <returns>The new owner of each partition.</returns>
    public int[] Divide()
    {
        KeepOwned();
        List<int> free = [.. Enumerable.Range(0, _input.Partitions).Where(partition => _owners[partition] == StickyInput.None)];
        if (_input.RacksMatter) free = AssignWithinRacks(free);
        AssignRest(free);
        return _owners;
    }

    private void KeepOwned()
    {
        var owned = new List<int>[_input.Members];
        for (var member = 0; member < owned.Length; member++) owned[member] = [];
        foreach (var partition in Enumerable.Range(0, _input.Partitions).OrderBy(_input.IndexInTopic))
            if (_input.OwnerBefore(partition) is not StickyInput.None and var member && (_keepsFar || !_input.IsFar(member, partition)))
                owned[member].Add(partition);

        // The loop starts at the end: if too many members own more than their share, the last members keep one more, as in Kafka's example.
        for (var member = owned.Length - 1; member >= 0; member--)
        {
            var keepsExtra = owned[member].Count > _share && _extras > 0;
            if (keepsExtra) _extras--;
            foreach (var partition in owned[member].Take(_share + (keepsExtra ? 1 : 0))) Assign(partition, member);
            if (_counts[member] < _share) _below.Add(member);
            else if (_counts[member] == _share) _full.Add(member);
        }
        if (_extras == 0) _full.Clear();
        _below.Reverse();
        _full.Reverse();
    }

    /// <summary>Assigns partitions to members on a rack with a replica, those with the fewest such members first.</summary>
    /// <returns>The partitions that are left.</returns>
    private List<int> AssignWithinRacks(List<int> free)
    {
        var left = new List<int>();
        var next = 0;
        foreach (var partition in free.OrderBy(CountNear))
        {
            if (FindNear(_below, partition, next) is >= 0 and var place)
            {
                var member = _below[place];
                Assign(partition, member);
                if (_counts[member] < _share) place++;
                else
                {
                    _below.RemoveAt(place);
                    if (_extras > 0) _full.Add(member);
                }
                next = place < _below.Count ? place : 0;
            }
            else if (FindNear(_full, partition, 0) is >= 0 and var full)
            {
                Assign(partition, _full[full]);
                _full.RemoveAt(full);
                if (--_extras == 0) _full.Clear();
            }
            else left.Add(partition);
        }
        return left;
    }

    private int CountNear(int partition) => Enumerable.Range(0, _input.Members).Count(member => _input.IsNear(member, partition));

    private int FindNear(List<int> members, int partition, int from)
    {
        for (var i = 0; i < members.Count; i++)
        {
            var place = (from + i) % members.Count;
            if (_input.IsNear(members[place], partition)) return place;
        }
        return -1;
    }

    /// <summary>Assigns partitions to the members below their share in turn, then one more to the others.</summary>
    private void AssignRest(List<int> free)
    {
        var below = new Queue<int>(_below);
        var full = new Queue<int>(_full);
        foreach (var partition in free)
        {
            if (!below.TryDequeue(out var member)) member = full.Dequeue();
            Assign(partition, member);
            if (_counts[member] < _share) below.Enqueue(member);
            else if (_counts[member] == _share) full.Enqueue(member);
        }
    }

    private void Assign(int partition, int member)
    {
        _owners[partition] = member;
        _counts[member]++;
    }
}
