using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Tracks which member has each partition, and moves partitions to the members that should have them. A partition has one owner
/// until that member has given it up, so no two members consume it at the same time.</summary>
internal sealed class PartitionOwners(GroupContext context, ConsumerJournal journal)
{
    private readonly Dictionary<TopicIdPartition, ConsumerMember> _owners = [];

    /// <summary>Members that do not have their part of the last assignment yet.</summary>
    private readonly HashSet<ConsumerMember> _behind = [];

    public bool AreChanging => _behind.Count > 0;

    /// <summary>True if the member still has partitions to give up, or waits for partitions of other members.</summary>
    public bool IsBehind(ConsumerMember member) => _behind.Contains(member);

    /// <summary>Restores what the member has. A partition that another member has already is left out.</summary>
    /// <param name="assigned">The partitions, each with the epoch in which the member got it.</param>
    public void Restore(
        ConsumerMember member, IEnumerable<(TopicIdPartition Partition, int Since)> assigned, IEnumerable<TopicIdPartition> revoking)
    {
        foreach (var (partition, since) in assigned)
            if (_owners.TryAdd(partition, member)) member.Assigned.Add(partition, since);
        foreach (var partition in revoking)
            if (_owners.TryAdd(partition, member)) member.Revoking.Add(partition);
        if (member.Revoking.Count > 0) member.State = ConsumerMemberState.UnrevokedPartitions;
        if (member.State is ConsumerMemberState.UnrevokedPartitions) context.Arm(member.RebalanceTimer, member.Metadata.RebalanceTimeout);
        Track(member);
    }

    /// <summary>Sets the member's part of the next assignment.</summary>
    public void SetTarget(ConsumerMember member, HashSet<TopicIdPartition> target)
    {
        if (!target.SetEquals(member.Target))
        {
            member.Target = target;
            journal.Changed(ConsumerRecordKind.Target, member.Id);
            if (member.IsAway) ReleaseRest(member);
        }
        Track(member);
    }

    /// <summary>Frees all partitions of a member that has left, or joins again without partitions.</summary>
    public void ReleaseAll(ConsumerMember member)
    {
        Release(member.Assigned.Keys);
        Release(member.Revoking);
        member.Assigned.Clear();
        member.Revoking.Clear();
        _behind.Remove(member);
    }

    /// <summary>Frees the partitions that a member should no longer have, because its process has ended.</summary>
    public void ReleaseRest(ConsumerMember member)
    {
        var rest = member.Assigned.Keys.Where(partition => !member.Target.Contains(partition)).ToList();
        foreach (var partition in rest) member.Assigned.Remove(partition);
        Release(rest);
        Release(member.Revoking);
        member.Revoking.Clear();
        member.State = ConsumerMemberState.Stable;
        journal.Changed(ConsumerRecordKind.CurrentAssignment, member.Id);
        Track(member);
    }

    /// <summary>Brings a member closer to its target: first it gives up partitions, then it enters the group's epoch and gets the
    /// partitions that no other member has (KIP-848).</summary>
    /// <param name="owned">The partitions that the member still has, or null if its request omits them.</param>
    /// <returns>False if the member waits for other members, or has all its partitions.</returns>
    public bool Advance(ConsumerMember member, HashSet<TopicIdPartition>? owned)
    {
        var hasAdvanced = TryAdvance(member, owned);
        if (hasAdvanced)
        {
            journal.Changed(ConsumerRecordKind.CurrentAssignment, member.Id);
            if (member.State is ConsumerMemberState.UnrevokedPartitions)
                context.Arm(member.RebalanceTimer, member.Metadata.RebalanceTimeout);
            else context.Cancel(member.RebalanceTimer);
        }
        Track(member);
        return hasAdvanced;
    }

    /// <summary>True if the member would give up or get a partition now.</summary>
    public bool CanAdvance(ConsumerMember member) => _behind.Contains(member)
        && (member.Revoking.Count > 0
            || member.Assigned.Keys.Any(partition => !member.Target.Contains(partition))
            || member.Target.Any(partition => !_owners.ContainsKey(partition)));

    private void Track(ConsumerMember member)
    {
        var hasAll = member.IsAway || (member.Revoking.Count == 0 && member.Assigned.Count == member.Target.Count
            && member.Assigned.Keys.All(member.Target.Contains)
            // A classic member joins again only if its partitions change.
            && (member.IsClassic || member.Epoch == context.Generation));
        if (hasAll) _behind.Remove(member);
        else _behind.Add(member);
    }

    private bool TryAdvance(ConsumerMember member, HashSet<TopicIdPartition>? owned)
    {
        if (member.State is ConsumerMemberState.UnrevokedPartitions)
        {
            if (owned is null || owned.Overlaps(member.Revoking)) return false;
            Release(member.Revoking);
            member.Revoking.Clear();
        }
        else if (member.State is ConsumerMemberState.Stable && member.Epoch == context.Generation) return false;

        var revoked = member.Assigned.Keys.Where(partition => !member.Target.Contains(partition)).ToList();
        foreach (var partition in revoked) member.Assigned.Remove(partition);
        if (revoked.Count > 0 && (owned is null || owned.Overlaps(revoked)))
        {
            member.Revoking.UnionWith(revoked);
            member.State = ConsumerMemberState.UnrevokedPartitions;
            return true;
        }
        Release(revoked);
        return Complete(member, context.Generation) || revoked.Count > 0;
    }

    private bool Complete(ConsumerMember member, int epoch)
    {
        var before = (member.Epoch, member.State);
        var count = member.Assigned.Count;
        foreach (var partition in member.Target)
            if (_owners.TryAdd(partition, member)) member.Assigned.Add(partition, epoch);
        member.State = member.Assigned.Count < member.Target.Count ? ConsumerMemberState.UnreleasedPartitions : ConsumerMemberState.Stable;
        if (member.Epoch != epoch)
        {
            member.PreviousEpoch = member.Epoch;
            member.Epoch = epoch;
        }

        return before != (member.Epoch, member.State) || count != member.Assigned.Count;
    }

    private void Release(IEnumerable<TopicIdPartition> partitions)
    {
        foreach (var partition in partitions) Invariant.Holds(_owners.Remove(partition));
    }
}
