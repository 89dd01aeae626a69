using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Classic;

/// <summary>The members of a group in the order in which they first joined, and their leader.</summary>
/// <remarks>While there are members, one of them is the leader. Each instance id belongs to one member.</remarks>
internal sealed class ClassicMembers : IReadOnlyCollection<ClassicMember>
{
    private readonly OrderedDictionary<string, ClassicMember> _members = [];
    private readonly Dictionary<string, ClassicMember> _byInstance = [];

    /// <summary>The ids of clients that must join again with their new id. These clients are not members yet.</summary>
    public HashSet<string> Expected { get; } = [];

    public ClassicMember? Leader { get; private set; }

    public int Count => _members.Count;

    public bool IsEmpty => _members.Count == 0;

    /// <summary>The number of members that have joined the next generation.</summary>
    public int JoinedCount => _members.Values.Count(member => !member.Joining.IsNone);

    public bool AllJoined => Expected.Count == 0 && JoinedCount == Count;

    public TimeSpan MaxRebalanceTimeout => IsEmpty ? TimeSpan.Zero : _members.Values.Max(member => member.RebalanceTimeout);

    public ClassicMember this[string memberId] => _members[memberId];

    public bool Contains(string memberId) => _members.ContainsKey(memberId);

    public bool TryGet(string memberId, [NotNullWhen(true)] out ClassicMember? member) => _members.TryGetValue(memberId, out member);

    public bool TryGetInstance(string instanceId, [NotNullWhen(true)] out ClassicMember? member) =>
        _byInstance.TryGetValue(instanceId, out member);

    public void Add(ClassicMember member)
    {
        Invariant.Holds(!_members.ContainsKey(member.Id));
        _members.Add(member.Id, member);
        if (member.InstanceId is { } instance) _byInstance.Add(instance, member);
        Expected.Remove(member.Id);
        Leader ??= member;
    }

    public void Remove(ClassicMember member)
    {
        Invariant.Holds(_members.Remove(member.Id));
        if (member.InstanceId is { } instance) _byInstance.Remove(instance);
        if (Leader == member) Leader = IsEmpty ? null : _members.GetAt(0).Value;
    }

    /// <summary>Gives a static member the id of its new process. It keeps its place, and stays the leader if it was.</summary>
    public void Replace(ClassicMember member, string newId)
    {
        var place = _members.IndexOf(member.Id);
        _members.RemoveAt(place);
        member.Id = newId;
        _members.Insert(place, newId, member);
    }

    public void SetLeader(string memberId)
    {
        if (_members.TryGetValue(memberId, out var member)) Leader = member;
    }

    /// <summary>Replaces a leader that has not joined the next generation.</summary>
    /// <returns>False if no member has joined.</returns>
    public bool ElectJoinedLeader()
    {
        if (Leader is { Joining.IsNone: false }) return true;
        if (_members.Values.FirstOrDefault(member => !member.Joining.IsNone) is not { } joined) return false;
        Leader = joined;
        return true;
    }

    /// <summary>True if at least one of these protocols is supported by all members.</summary>
    public bool ShareOneOf(ImmutableArray<MemberProtocol> protocols) =>
        protocols.Any(protocol => _members.Values.All(member => member.Supports(protocol.Name)));

    /// <summary>Each member votes for the first of its protocols that all members support. With equal votes, the leader's order
    /// decides.</summary>
    public string ChooseProtocol()
    {
        Invariant.Holds(Leader is not null);
        var candidates = Leader!.Protocols.Select(protocol => protocol.Name)
            .Where(name => _members.Values.All(member => member.Supports(name))).Distinct().ToList();
        Invariant.Holds(candidates.Count > 0);
        var votes = _members.Values.CountBy(member => member.Protocols.First(protocol => candidates.Contains(protocol.Name)).Name)
            .ToDictionary();
        return candidates.MaxBy(name => votes.GetValueOrDefault(name))!;
    }

    public IEnumerator<ClassicMember> GetEnumerator() => _members.Values.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
