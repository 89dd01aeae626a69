using System.Collections.Immutable;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Adds partitions to topics. A topic never gets fewer partitions: their records would be lost.</summary>
internal static class PartitionRules
{
    public static Decision Create(MetadataImage image, ControllerCommand.CreatePartitions command, Epoch firstEpoch)
    {
        var events = ImmutableArray.CreateBuilder<MetadataEvent>();
        var results = ImmutableArray.CreateBuilder<TopicResult>(command.Topics.Length);
        var twice = command.Topics.GroupBy(t => t.Topic, StringComparer.Ordinal).Where(g => g.Count() > 1).Select(g => g.Key)
            .ToHashSet(StringComparer.Ordinal);
        var left = TopicRules.MaxPartitionsPerRequest;
        foreach (var more in command.Topics)
        {
            MetadataEvent? change = null;
            var verdict = twice.Contains(more.Topic)
                ? new Verdict(ErrorCode.InvalidRequest, $"Topic '{more.Topic}' appears more than once in the request.")
                : left < 0 ? TopicRules.TooManyPartitions
                : CreateOne(image, more, command.AsOwner, firstEpoch, out change);
            if (verdict.IsOk && (left -= more.Count - image.Topic(more.Topic)!.Partitions.Length) < 0)
                verdict = TopicRules.TooManyPartitions;
            if (verdict.IsOk)
            {
                image = image.Apply(change!);
                events.Add(change!);
            }
            var topic = image.Topic(more.Topic);
            results.Add(new TopicResult(more.Topic, topic?.Id ?? TopicId.None, verdict, verdict.IsOk ? topic : null));
        }
        return new Decision(
            command.ValidateOnly ? [] : events.DrainToImmutable(),
            new ControllerCommand.CreatePartitions.Answer(results.DrainToImmutable()));
    }

    private static Verdict CreateOne(MetadataImage image, MorePartitions more, bool asOwner, Epoch firstEpoch, out MetadataEvent? change)
    {
        change = null;
        if (image.Topic(more.Topic) is not { } topic)
            return new Verdict(ErrorCode.UnknownTopicOrPartition, $"Topic '{more.Topic}' does not exist.");
        var allowed = TopicKindRules.Check(image, topic.Name, TopicOperation.AddPartitions, ErrorCode.InvalidPartitions, asOwner);
        if (!allowed.IsOk) return allowed;
        var added = more.Count - topic.Partitions.Length;
        if (added < 0)
            return new Verdict(
                ErrorCode.InvalidPartitions,
                $"Topic '{topic.Name}' has {topic.Partitions.Length} partition(s) and can't shrink to {more.Count}.");
        if (added == 0) return new Verdict(ErrorCode.InvalidPartitions, $"Topic '{topic.Name}' already has {more.Count} partition(s).");
        if (KeyIndexRules.CheckMorePartitions(image, topic.Name) is { IsOk: false } indexed) return indexed;
        if (added > TopicRules.MaxPartitionsPerRequest)
            return new Verdict(
                ErrorCode.InvalidPartitions,
                $"A request can create at most {TopicRules.MaxPartitionsPerRequest} partitions per topic, but {added} were requested.");

        var assignment = more.Assignment;
        if (assignment.IsDefaultOrEmpty)
        {
            if (Placement.UsableBrokers(image) is var usable && topic.ReplicationFactor > usable)
                return new Verdict(
                    ErrorCode.InvalidReplicationFactor,
                    $"Replication factor {topic.ReplicationFactor} exceeds the number of available brokers ({usable}).");
            assignment = Placement.Place(image, topic.Partitions, added, topic.ReplicationFactor);
        }
        else
        {
            if (assignment.Length != added)
                return new Verdict(
                    ErrorCode.InvalidReplicaAssignment,
                    $"The request adds {added} partition(s), but the replica assignment covers {assignment.Length}.");
            var verdict = CheckAssignment(image, assignment, topic.ReplicationFactor);
            if (!verdict.IsOk) return verdict;
        }
        var first = topic.Partitions.Length;
        change = new MetadataEvent.PartitionsAdded(
            topic.Id, [.. assignment.Select((replicas, i) => Placement.New(image, first + i, replicas, firstEpoch))]);
        return Verdict.Ok;
    }

    /// <summary>Checks the replicas of new partitions in a request: registered brokers, each once in a partition, equally many in each, and
    /// at least one of them active.</summary>
    public static Verdict CheckAssignment(
        MetadataImage image, ImmutableArray<ImmutableArray<BrokerId>> assignment, int replicationFactor)
    {
        foreach (var replicas in assignment)
        {
            var verdict = CheckReplicas(image, replicas);
            if (!verdict.IsOk) return verdict;
            if (replicas.Length != replicationFactor)
                return new Verdict(
                    ErrorCode.InvalidReplicaAssignment,
                    $"All partitions of a topic must have the same number of replicas: expected {replicationFactor}, but got "
                    + $"{replicas.Length}.");
            if (!replicas.Any(image.IsActive))
                return new Verdict(
                    ErrorCode.InvalidReplicaAssignment,
                    $"The partition would have no leader because none of its brokers ({string.Join(", ", replicas)}) is running.");
        }
        return Verdict.Ok;
    }

    /// <summary>Checks that the replicas of a partition are registered brokers, active or not, each once.</summary>
    public static Verdict CheckReplicas(MetadataImage image, ImmutableArray<BrokerId> replicas)
    {
        if (replicas.IsDefaultOrEmpty)
            return new Verdict(ErrorCode.InvalidReplicaAssignment, "A partition needs at least one replica.");
        if (replicas.Distinct().Count() != replicas.Length)
            return new Verdict(
                ErrorCode.InvalidReplicaAssignment, $"Duplicate broker in replica list {string.Join(", ", replicas)}.");
        foreach (var replica in replicas)
            if (image.Brokers.GetValueOrDefault(replica) is not { IsOnlyController: false })
                return new Verdict(
                    ErrorCode.InvalidReplicaAssignment,
                    $"Broker {replica} does not exist. Known brokers: {string.Join(", ", image.DataBrokers.Select(b => b.Id))}.");
        return Verdict.Ok;
    }
}
