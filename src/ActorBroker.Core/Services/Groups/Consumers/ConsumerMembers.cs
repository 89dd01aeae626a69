using System.Collections;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>The members of a group of consumers, by member id and by instance id. A change of a member is made here, with all that follows
/// from it: timers, records, and the next assignment.</summary>
internal sealed class ConsumerMembers : IReadOnlyCollection<ConsumerMember>
{
    private readonly GroupContext _context;
    private readonly OrderedDictionary<string, ConsumerMember> _members = [];
    private readonly Dictionary<string, ConsumerMember> _byInstance = [];

    public ConsumerMembers(GroupContext context)
    {
        _context = context;
        Journal = new ConsumerJournal(context, _members);
        Owners = new PartitionOwners(context, Journal);
    }

    public ConsumerJournal Journal { get; }

    public PartitionOwners Owners { get; }

    /// <summary>True if members or topics have changed since the last assignment.</summary>
    public bool IsAssignmentDue { get; set; }

    public int Count => _members.Count;

    public bool TryGet(string memberId, [NotNullWhen(true)] out ConsumerMember? member) => _members.TryGetValue(memberId, out member);

    public bool TryGetInstance(string instanceId, [NotNullWhen(true)] out ConsumerMember? member) =>
        _byInstance.TryGetValue(instanceId, out member);

    /// <summary>Finds a member by its id. For a static member, the id must be that of its latest process.</summary>
    public ErrorCode Find(string memberId, string? instanceId, out ConsumerMember? member)
    {
        if (instanceId is null) return TryGet(memberId, out member) ? ErrorCode.None : ErrorCode.UnknownMemberId;
        if (!TryGetInstance(instanceId, out member)) return ErrorCode.UnknownMemberId;
        return member.Id == memberId ? ErrorCode.None : ErrorCode.FencedInstanceId;
    }

    /// <summary>Adds a member that the group had before: it was restored, or the group has changed its protocol.</summary>
    public void Add(ConsumerMember member)
    {
        _members.Add(member.Id, member);
        if (member.InstanceId is { } instance) _byInstance.Add(instance, member);
    }

    public ConsumerMember AddNew(string id, string? instanceId)
    {
        var member = new ConsumerMember(id, instanceId) { IsNew = true };
        Add(member);
        IsAssignmentDue = true;
        return member;
    }

    /// <param name="reason">The reason that the client gave.</param>
    public void Update(ConsumerMember member, ConsumerMemberMetadata metadata, string? reason = null)
    {
        var last = member.Metadata;
        var isNew = member.IsNew;
        member.IsNew = false;
        member.Metadata = metadata;
        if (isNew) _context.History.Because(member.Name, "joined");
        if (metadata == last) return;
        Journal.Changed(ConsumerRecordKind.Member, member.Id);
        if (metadata.Topics == last.Topics && metadata.TopicRegex == last.TopicRegex && metadata.Principal == last.Principal
            && metadata.RackId == last.RackId && metadata.Assignor == last.Assignor) return;
        if (!isNew) _context.History.Because(member.Name, "changed its subscription", reason);
        IsAssignmentDue = true;
    }

    /// <param name="change">What the member did, for the group's history.</param>
    /// <param name="reason">The reason that the client gave.</param>
    public void Remove(ConsumerMember member, string change, string? reason = null)
    {
        CancelTimers(member);
        Owners.ReleaseAll(member);
        Invariant.Holds(_members.Remove(member.Id));
        if (member.InstanceId is { } instance) _byInstance.Remove(instance);
        Journal.Changed(member.Id);
        _context.History.Because(member.Name, change, reason);
        IsAssignmentDue = true;
    }

    /// <summary>Gives a static member the id of its restarted process, which has no partitions yet.</summary>
    public void Replace(ConsumerMember member, string newId)
    {
        CancelTimers(member);
        Journal.Changed(member.Id);
        Invariant.Holds(_members.Remove(member.Id));
        member.Id = newId;
        _members.Add(newId, member);
        Journal.Changed(newId);
        Restart(member);
    }

    /// <summary>Resets a member that joins again and has no partitions.</summary>
    public void Restart(ConsumerMember member)
    {
        Owners.ReleaseAll(member);
        member.Epoch = 0;
        member.PreviousEpoch = 0;
        member.State = ConsumerMemberState.Stable;
    }

    public TimeSpan SessionTimeoutOf(ConsumerMember member) =>
        member.Metadata.Classic?.SessionTimeout ?? _context.Configs.SessionTimeout;

    public void RenewSession(ConsumerMember member) => _context.Arm(member.SessionTimer, SessionTimeoutOf(member));

    public void CancelTimers(ConsumerMember member)
    {
        _context.Cancel(member.SessionTimer);
        _context.Cancel(member.RebalanceTimer);
    }

    public IEnumerator<ConsumerMember> GetEnumerator() => _members.Values.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
