using System.Collections.Immutable;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Groups.Classic;

/// <content>Assigning: if the coordinator knows the protocol that the members chose, it computes the assignment itself. Then the group has
/// no leader, and the coordinator starts a rebalance when subscribed topics change.</content>
internal sealed partial class ClassicMembership
{
    /// <summary>The assignor of this generation, or null if the client that leads the group computes the assignment.</summary>
    private IAssignor? _assignor;

    /// <summary>The topics to which members subscribe, if the coordinator assigns them. Most changes of topics concern other groups, which
    /// then need not read their subscriptions.</summary>
    private Subscriptions _subscribed = Groups.Subscriptions.None;

    /// <summary>Topics that have changed since the assignment that is being stored was computed.</summary>
    private ImmutableArray<string> _changedTopics = [];

    /// <summary>True if ACLs have changed since the assignment that is being stored was computed.</summary>
    private bool _havePermissionsChanged;

    /// <summary>The id of the leader for clients. If it is empty, all clients act as followers.</summary>
    private string LeaderId => _assignor is null ? _members.Leader!.Id : "";

    /// <summary>Reacts to topics that were created or deleted, or have more partitions.</summary>
    private void TopicsChanged(ImmutableArray<string> topics)
    {
        ImmutableArray<string> subscribed = [.. topics.Where(_subscribed.Include)];
        if (_isStoringAssignment) _changedTopics = [.. _changedTopics.Union(subscribed)];
        else if (!subscribed.IsEmpty && MustReassign()) RebalanceFor(subscribed);
    }

    /// <summary>Starts a rebalance if the assignment of a restored group does not match the subscribed topics.</summary>
    private void CheckAssignment()
    {
        if (!MustReassign()) return;
        Context.History.Because("the assignment", GroupHistory.OldAssignment);
        PrepareRebalance();
    }

    /// <summary>Starts a rebalance if a member may now describe other topics of its subscription than those in its assignment.</summary>
    private void CheckPermissions()
    {
        _havePermissionsChanged = _isStoringAssignment;
        if (!MustReassign()) return;
        Context.History.Because("the assignment", GroupHistory.OtherPermissions);
        PrepareRebalance();
    }

    private bool MustReassign() => _assignor is not null && State is GroupState.Stable && !HasRightPartitions();

    private void RebalanceFor(ImmutableArray<string> topics)
    {
        Context.BecauseOf(topics);
        PrepareRebalance();
    }

    private bool IsLeader(ClassicMember member) => member.Id == LeaderId;

    private IAssignor? FindAssignor(string protocol) => IsOfConsumers ? AssignorList.OfProtocol(protocol) : null;

    /// <summary>Decides whether the coordinator or a client computes the assignment of the next generation.</summary>
    private void ChooseAssignor()
    {
        var assignor = Context.Configs.AssignsPartitions ? FindAssignor(_protocol!) : null;
        if (assignor is not null && FindUnusable(assignor) is { } member)
        {
            assignor = null;
            Context.ReportUnusableSubscription(member.ClientId);
        }
        SetAssignor(assignor);
    }

    private void SetAssignor(IAssignor? assignor)
    {
        _assignor = assignor;
        _subscribed = assignor is null ? Groups.Subscriptions.None : Subscriptions();
    }

    /// <summary>True if the coordinator can assign partitions to all members, even if <c>group.assignment</c> lets a client do
    /// it.</summary>
    public bool CanMigrate => FindAssignor(_protocol!) is { } assignor && FindUnusable(assignor) is null && HasReadableAssignments();

    /// <summary>Finds a member whose subscription demands that a client computes the assignment.</summary>
    private ClassicMember? FindUnusable(IAssignor assignor)
    {
        // Before version 1.9, @platformatic/kafka reads assignments only in a format of its own. It can't work in a group with other
        // clients anyway.
        if (_members.All(member => ConsumerProtocol.LacksFields(member.MetadataFor(_protocol)))) return _members.First();
        return _members.FirstOrDefault(member => !IsUsable(member, assignor));
    }

    private ImmutableArray<MemberAssignment> ComputeAssignment(IAssignor assignor)
    {
        var members = _members.Select(member =>
        {
            var subscription = ReadSubscription(member, assignor);
            return subscription with { Topics = Context.Describable(subscription.Topics, member.Principal, member.ClientHost) };
        }).ToList();
        int? stickyGeneration = assignor is StickyAssignor ? Context.Generation : null;
        return
        [
            .. assignor.Assign(AssignableTopics.Of(members, Context.Metadata), members)
                .Select(each => new MemberAssignment(each.Key, ConsumerProtocol.WriteAssignment(each.Value, stickyGeneration))),
        ];
    }

    private bool IsUsable(ClassicMember member, IAssignor assignor)
    {
        try
        {
            var topics = ReadSubscription(member, assignor).Topics;
            // Before version 1.13, a member with kafkajs that got no partition joins again without topics, and would never get one.
            return topics.Count > 0 || _protocol != AssignorList.KafkaJsRoundRobin;
        }
        catch (WireException)
        {
            return false; // The subscription has a format that only the clients know.
        }
    }

    private MemberSubscription ReadSubscription(ClassicMember member, IAssignor assignor) =>
        ConsumerProtocol.ReadSubscription(member.Id, member.InstanceId, member.MetadataFor(_protocol), assignor.IsCooperative);

    private bool HasReadableAssignments()
    {
        try
        {
            foreach (var member in _members) ConsumerProtocol.ReadAssignment(member.Assignment);
            return true;
        }
        catch (WireException)
        {
            return false; // A client assigned the partitions.
        }
    }

    /// <summary>True if the members have all partitions of the topics to which they subscribe, and no others.</summary>
    private bool HasRightPartitions()
    {
        try
        {
            var subscribed = new HashSet<string>();
            var assigned = 0;
            foreach (var member in _members)
            {
                var topics = new HashSet<string>();
                if (!ConsumerProtocol.TryReadTopics(member.MetadataFor(_protocol), topics)) return false;
                topics = Context.Describable(topics, member.Principal, member.ClientHost);
                subscribed.UnionWith(topics);
                foreach (var partition in ConsumerProtocol.ReadAssignment(member.Assignment))
                {
                    if (!topics.Contains(partition.Topic) || Context.Metadata.Partition(partition) is null) return false;
                    assigned++;
                }
            }
            return assigned == subscribed.Sum(topic => Context.Metadata.Topic(topic)?.Partitions.Length ?? 0);
        }
        catch (WireException)
        {
            return false; // The group was restored with an assignment that this broker did not write.
        }
    }
}
