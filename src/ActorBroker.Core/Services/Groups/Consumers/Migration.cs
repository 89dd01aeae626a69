using ActorBroker.Core.Groups.Classic;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Changes the protocol of a group while its members keep consuming (KIP-848). The first member with the new protocol changes the
/// group. When the last such member has left, the group is a classic group again.</summary>
internal sealed class Migration(GroupContext context)
{
    /// <returns>Why the client can't join the classic group, or null if it can.</returns>
    public GroupReply.Heartbeat? CheckUpgrade(ClassicMembership classic, GroupInput.ConsumerHeartbeat heartbeat)
    {
        var settings = context.Settings.Consumers;
        if (heartbeat.MemberEpoch != 0) return GroupReply.Heartbeat.Failed(ErrorCode.UnknownMemberId);
        if (ConsumerHeartbeats.CheckSubscription(heartbeat, context, new TopicPatterns()) is { } refusal) return refusal;
        if (classic.State is GroupState.Empty) return null;
        if (!classic.IsOfConsumers || !settings.CanUpgrade || classic is { State: GroupState.Stable, CanMigrate: false })
        {
            return GroupReply.Heartbeat.Failed(
                ErrorCode.GroupIdNotFound,
                "The group uses the classic protocol, and its members can't be migrated to the consumer protocol.");
        }
        // While a group rebalances, the coordinator does not know which partitions its members still have.
        if (classic.State is not GroupState.Stable) return GroupReply.Heartbeat.Failed(ErrorCode.CoordinatorLoadInProgress);
        return classic.Members.Count >= settings.MaxSize ? GroupReply.Heartbeat.Failed(ErrorCode.GroupMaxSizeReached) : null;
    }

    public ConsumerMembership Upgrade(ClassicMembership classic)
    {
        Invariant.Holds(classic.State is GroupState.Empty or GroupState.Stable);
        var consumers = new ConsumerMembership(context);
        var members = consumers.Members;
        var owned = classic.Members.Select(member => Add(member, classic.Protocol!, members)).ToList();
        // A cooperative member may still have partitions that its last assignment does not have any more.
        foreach (var (member, partitions) in owned) members.Owners.Restore(member, [], partitions);
        foreach (var record in classic.IsStored ? classic.Tombstones() : []) members.Journal.Prepend(record);
        classic.Die(); // This cancels the timers of the classic rebalances. The members' timers keep running.
        return consumers;
    }

    /// <summary>True if the policy allows it, and the group is idle and has only classic members, which support a common
    /// assignor.</summary>
    public bool CanDowngrade(ConsumerMembership consumers) =>
        context.Settings.Consumers.CanDowngrade && consumers is { IsIdle: true, HasMembers: true }
        && consumers.Members.All(member => member.IsClassic) && CommonProtocol(consumers.Members) is not null;

    /// <summary>Makes a classic group. One batch deletes the consumers' records and stores the record of the classic group.</summary>
    public ClassicMembership Downgrade(ConsumerMembership consumers)
    {
        var members = consumers.Members;
        Invariant.Holds(consumers.IsIdle && members.All(member => member.IsClassic));
        foreach (var member in members) context.Cancel(member.RebalanceTimer);
        context.Cancel(new GroupTimer.Assignment());
        var classic = new ClassicMembership(context);
        classic.TakeOver(CommonProtocol(members), [.. members.Select(ToClassic)], consumers.IsStored ? consumers.Tombstones() : []);
        return classic;
    }

    /// <returns>The new member, and the partitions that it owned when it joined the last generation.</returns>
    private (ConsumerMember Member, HashSet<TopicIdPartition> Owned) Add(ClassicMember classic, string protocol, ConsumerMembers members)
    {
        var subscription = ConsumerProtocol.ReadSubscription(
            classic.Id, classic.InstanceId, classic.MetadataFor(protocol), isCooperative: true);
        var assigned = ConsumerProtocol.ReadAssignment(classic.Assignment).WithIds(context.Metadata);
        var member = new ConsumerMember(classic.Id, classic.InstanceId)
        {
            Metadata = new(
                classic.InstanceId, subscription.Rack, classic.ClientId, classic.ClientHost, [.. subscription.Topics], TopicRegex: null,
                classic.RebalanceTimeout, Assignor: null, new ClassicMemberMetadata(classic.SessionTimeout, classic.Protocols))
            {
                Principal = classic.Principal,
            },
            Epoch = context.Generation,
            PreviousEpoch = context.Generation,
            Target = assigned,
        };
        members.Add(member);
        members.Owners.Restore(member, assigned.Select(each => (each, context.Generation)), []);
        members.Journal.Changed(member.Id);
        return (member, AssignorList.OfProtocol(protocol) is { IsCooperative: true } ? subscription.Owned.WithIds(context.Metadata) : []);
    }

    private ClassicMember ToClassic(ConsumerMember member)
    {
        var classic = new ClassicMember(member.Id, member.InstanceId)
        {
            Assignment = member.AssignmentBytes(context.Metadata),
            FormerGeneration = member.Epoch,
            Principal = member.Metadata.Principal,
        };
        var metadata = member.Metadata;
        classic.Update(metadata.ClientId, metadata.ClientHost, metadata.Classic!.SessionTimeout, metadata.RebalanceTimeout,
            metadata.Classic.Protocols);
        return classic;
    }

    private static string? CommonProtocol(ConsumerMembers members) => members.FirstOrDefault()?.Metadata.Classic!.Protocols
        .Select(protocol => protocol.Name)
        .FirstOrDefault(name => members.All(member => member.Metadata.Classic!.Protocols.Any(each => each.Name == name)));
}
