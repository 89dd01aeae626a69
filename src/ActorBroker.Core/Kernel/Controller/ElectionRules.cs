using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Elections by request (ElectLeaders), and those that follow from changed configs.</summary>
internal static class ElectionRules
{
    /// <summary>True if an active broker is not the leader of too many of the partitions whose preferred leader it is.</summary>
    /// <param name="percentage">The largest tolerated share of a broker's preferred partitions that it does not lead.</param>
    public static bool IsImbalanced(MetadataImage image, int percentage)
    {
        var preferred = new Dictionary<BrokerId, (int All, int NotLed)>();
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            var (all, notLed) = preferred.GetValueOrDefault(partition.Replicas[0]);
            preferred[partition.Replicas[0]] = (all + 1, notLed + (partition.Leader == partition.Replicas[0] ? 0 : 1));
        }
        return preferred.Any(b => image.IsActive(b.Key) && b.Value.NotLed * 100L > (long)percentage * b.Value.All);
    }

    internal static Decision Elect(MetadataImage image, ControllerCommand.ElectLeaders command, ControllerPolicy policy)
    {
        var sweep = new PartitionSweep(image, policy);
        var all = command.Partitions.IsDefault;
        var partitions = all
            ? image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
                .SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p.Index)))
            : command.Partitions;
        var results = ImmutableArray.CreateBuilder<PartitionResult>();
        foreach (var topic in partitions.GroupBy(p => p.Topic, StringComparer.Ordinal))
        {
            var before = sweep.Image.Topic(topic.Key)?.Partitions ?? [];
            var wanted = topic.Select(p => p.Partition).ToHashSet();
            if (!before.IsEmpty)
                sweep.Topic(sweep.Image.Topic(topic.Key)!, p => wanted.Contains(p.Index) && IsNeeded(p, command.Type)
                    ? PartitionEdit.Of(p) with
                    {
                        Preferred = command.Type == ElectionType.Preferred,
                        Unclean = command.Type == ElectionType.Unclean,
                    }
                    : null);
            var after = sweep.Image.Topic(topic.Key)?.Partitions ?? [];
            foreach (var partition in topic)
            {
                var result = (uint)partition.Partition >= (uint)before.Length
                    ? new ApiResult(ErrorCode.UnknownTopicOrPartition, $"Partition '{partition}' does not exist.")
                    : Result(partition, before[partition.Partition], after[partition.Partition].Leader, command.Type);
                if (all && result.Error is ErrorCode.ElectionNotNeeded) continue;
                results.Add(new PartitionResult(partition, result));
            }
        }
        return new Decision(sweep.Events, new ControllerCommand.ElectLeaders.Answer(results.DrainToImmutable()));
    }

    private static bool IsNeeded(PartitionImage partition, ElectionType type) =>
        type == ElectionType.Preferred ? partition.Leader != partition.Replicas[0] : partition.Leader.IsNone;

    private static ApiResult Result(TopicPartition partition, PartitionImage before, BrokerId leader, ElectionType type)
    {
        if (!IsNeeded(before, type)) return new ApiResult(ErrorCode.ElectionNotNeeded,
            $"Broker {before.Leader} is already the leader for {partition}.");
        if (type == ElectionType.Preferred)
            return leader == before.Replicas[0]
                ? ApiResult.Ok
                : new ApiResult(
                    ErrorCode.PreferredLeaderNotAvailable,
                    $"Broker {before.Replicas[0]} is out of sync, is inactive, or has a storage fault for {partition}.");
        return !leader.IsNone
            ? ApiResult.Ok
            : new ApiResult(
                ErrorCode.EligibleLeadersNotAvailable, $"None of the replicas (brokers {string.Join(", ", before.Replicas)}) is active.");
    }

    /// <summary>
    /// Adds the changes that follow from new configs. With a smaller <c>min.insync.replicas</c>, a leader commits without the eligible
    /// leader replicas, so these are no longer eligible. Where unclean elections are allowed now, partitions without a leader get one.
    /// </summary>
    /// <remarks>The events of the configs come last, because all events may need several entries of the journal. If the controller fails in
    /// between, no leader has the smaller <c>min.insync.replicas</c> while replicas without its new records are still eligible.</remarks>
    internal static Decision AfterConfigs(MetadataImage image, Decision decision, ControllerPolicy policy)
    {
        var concerns = decision.Events.OfType<MetadataEvent.ConfigChanged>().Any(
            e => e.Changes.ContainsKey(TopicPolicy.MinInSyncKey) || e.Changes.ContainsKey(TopicPolicy.UncleanKey));
        if (!concerns) return decision;
        var sweep = new PartitionSweep(decision.Events.Aggregate(image, (i, e) => i.Apply(e)), policy);
        sweep.All(p => p.Leader.IsNone || !p.Elr.IsEmpty || !p.Health.LastKnownElr.IsEmpty ? PartitionEdit.Of(p) : null);
        return decision with { Events = [.. sweep.Events, .. decision.Events] };
    }
}
