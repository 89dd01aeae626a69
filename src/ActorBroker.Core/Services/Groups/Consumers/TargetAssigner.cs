using System.Collections.Immutable;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Protocol.Assignors;

namespace ActorBroker.Core.Groups.Consumers;

/// <summary>Decides which partitions each member should have, when members or topics have changed. KIP-848 calls this the target
/// assignment.</summary>
internal sealed class TargetAssigner(GroupContext context, ConsumerMembers members)
{
    private DateTimeOffset? _assignedAt;

    /// <summary>The topics of the last assignment.</summary>
    private HashSet<string> _subscribed = [];

    public TopicPatterns Patterns { get; } = new();

    /// <returns>False if the change does not concern the group.</returns>
    public bool TopicsChanged(ImmutableArray<string> topics)
    {
        ImmutableArray<string> subscribed =
            [.. topics.Where(topic => _subscribed.Contains(topic) || Patterns.IsMatch(topic, context.Metadata))];
        if (subscribed.IsEmpty || members.Count == 0 || (!members.IsAssignmentDue && HasRightPartitions())) return false;
        context.BecauseOf(subscribed);
        return members.IsAssignmentDue = true;
    }

    /// <param name="why">The reason for the group's history.</param>
    public void CheckAssignment(string why)
    {
        if (members.Count == 0 || (!members.IsAssignmentDue && HasRightPartitions())) return;
        context.History.Because("the assignment", why);
        members.IsAssignmentDue = true;
    }

    public void AssignIfDue()
    {
        if (!members.IsAssignmentDue) return;
        var interval = context.Configs.AssignmentInterval;
        var wait = _assignedAt is { } last ? last + interval - context.Now : TimeSpan.Zero;
        if (members.Count == 0)
        {
            members.IsAssignmentDue = false;
            StartEpoch();
        }
        // The wait is longer than the interval if the clock was set back.
        else if (wait > TimeSpan.Zero && wait <= interval) context.Arm(new GroupTimer.Assignment(), wait);
        else Assign();
    }

    /// <summary>Returns the assignor that most members prefer, or the first configured assignor if no member has a preference.</summary>
    public string ChooseAssignor()
    {
        var available = context.Settings.Consumers.Assignors;
        return members.Select(member => member.Metadata.Assignor).OfType<string>().Where(name => available.Contains(name))
            .CountBy(name => name).OrderByDescending(votes => votes.Value).Select(votes => votes.Key).FirstOrDefault(available[0]);
    }

    public IReadOnlyCollection<string> TopicsOf(ConsumerMember member)
    {
        var metadata = member.Metadata;
        if (metadata.TopicRegex is not { } pattern) return context.Describable(metadata.Topics, metadata.Principal, metadata.ClientHost);
        return context.Describable(
            metadata.Topics.Concat(Patterns.Match(pattern, context.Metadata)), metadata.Principal ?? KafkaPrincipal.Anonymous,
            metadata.ClientHost);
    }

    private void Assign()
    {
        members.IsAssignmentDue = false;
        _assignedAt = context.Now;
        context.Cancel(new GroupTimer.Assignment());
        StartEpoch();

        List<MemberSubscription> subscriptions = [.. members.Select(SubscriptionOf)];
        _subscribed = [.. subscriptions.SelectMany(member => member.Topics)];
        var assigned = AssignorList.OfConsumerGroup(ChooseAssignor())
            .Assign(AssignableTopics.Of(subscriptions, context.Metadata), subscriptions);
        foreach (var member in members) members.Owners.SetTarget(member, assigned[member.Id].WithIds(context.Metadata));
        Patterns.Keep(members.Select(member => member.Metadata.TopicRegex).OfType<string>().ToHashSet());
    }

    private void StartEpoch()
    {
        context.StartGeneration(members.Count);
        members.Journal.Changed(ConsumerRecordKind.Group);
        members.Journal.Changed(ConsumerRecordKind.TargetEpoch);
    }

    private MemberSubscription SubscriptionOf(ConsumerMember member) => new(member.Id, member.InstanceId, TopicsOf(member),
        [.. member.Target.WithNames(context.Metadata)])
    {
        Rack = member.Metadata.RackId,
    };

    /// <summary>True if the members have all partitions of the topics to which they subscribe, and no others.</summary>
    private bool HasRightPartitions()
    {
        var subscriptions = members.Select(member => (member.Target, Topics: TopicsOf(member).ToHashSet())).ToList();
        _subscribed = [.. subscriptions.SelectMany(member => member.Topics)];
        var topics = _subscribed.Select(context.Metadata.Topic).OfType<TopicImage>().ToDictionary(topic => topic.Id);
        return members.Sum(member => member.Target.Count) == topics.Values.Sum(topic => topic.Partitions.Length)
            && subscriptions.All(member => member.Target.All(
                each => topics.TryGetValue(each.Topic, out var topic) && member.Topics.Contains(topic.Name)));
    }
}
