using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Validates the ISR changes that leaders propose (AlterPartition).</summary>
internal static class IsrRules
{
    public static Decision Alter(MetadataImage image, ControllerCommand.AlterPartition command, ControllerPolicy policy)
    {
        if (!image.Brokers.TryGetValue(command.Broker, out var broker) || broker.Epoch != command.BrokerEpoch || broker.IsFenced)
            return new Decision([], new ControllerCommand.AlterPartition.Answer(ErrorCode.StaleBrokerEpoch, []));

        var sweep = new PartitionSweep(image, policy);
        var results = ImmutableArray.CreateBuilder<IsrResult>(command.Partitions.Length);
        foreach (var changes in command.Partitions.GroupBy(change => change.Topic))
            AlterTopic(sweep, [.. changes], command.Broker, results);
        return new Decision(sweep.Events, new ControllerCommand.AlterPartition.Answer(ErrorCode.None, results.DrainToImmutable()));
    }

    private static void AlterTopic(
        PartitionSweep sweep, ImmutableArray<IsrChange> changes, BrokerId leader, ImmutableArray<IsrResult>.Builder results)
    {
        var before = sweep.Image.Topic(changes[0].Topic);
        var accepted = new Dictionary<int, IsrChange>();
        var errors = changes.Select(change =>
        {
            if (before is null) return ErrorCode.UnknownTopicId;
            if ((uint)change.Partition >= (uint)before.Partitions.Length) return ErrorCode.UnknownTopicOrPartition;
            var error = Check(sweep.Image, before.Partitions[change.Partition], change, leader);
            return error == ErrorCode.None && !accepted.TryAdd(change.Partition, change) ? ErrorCode.InvalidRequest : error;
        }).ToList();
        // The ISR gets the order of the replicas, so that equal ISRs are equal lists.
        if (accepted.Count > 0)
            sweep.Topic(before!, p => accepted.TryGetValue(p.Index, out var change)
                ? PartitionEdit.Of(p) with { Isr = p.Replicas.RemoveAll(r => !change.Isr.Any(i => i.Broker == r)) }
                : null);
        var partitions = sweep.Image.Topic(changes[0].Topic)?.Partitions ?? [];
        for (var i = 0; i < changes.Length; i++)
        {
            if (errors[i] != ErrorCode.None) continue;
            var now = partitions[changes[i].Partition];
            // The leader changes here only if the new ISR completes a move that removes the leader.
            if (now.Leader != leader) errors[i] = ErrorCode.NewLeaderElected;
            // The transition has left out a stalled replica, which the leader would otherwise wait for forever.
            else if (now.PartitionEpoch == changes[i].PartitionEpoch && now.Isr.Length < changes[i].Isr.Length)
                errors[i] = ErrorCode.IneligibleReplica;
        }
        FenceRejected(sweep, [.. changes.Where((_, i) => errors[i] == ErrorCode.IneligibleReplica)]);
        partitions = sweep.Image.Topic(changes[0].Topic)?.Partitions ?? [];
        foreach (var (change, error) in changes.Zip(errors))
            results.Add(new IsrResult(change.Topic, change.Partition, error, partitions.ElementAtOrDefault(change.Partition)));
    }

    /// <summary>Bumps the partition epochs of proposals with an ineligible replica. The leader now commits records without that replica,
    /// so a delayed copy of its request must not succeed once the replica is eligible again.</summary>
    private static void FenceRejected(PartitionSweep sweep, IsrChange[] rejected)
    {
        if (rejected.Length == 0) return;
        var partitions = rejected.Select(change => change.Partition).ToHashSet();
        sweep.Topic(
            sweep.Image.Topic(rejected[0].Topic)!,
            p => partitions.Contains(p.Index) ? PartitionEdit.Of(p) with { NewPartitionEpoch = true } : null);
    }

    private static ErrorCode Check(MetadataImage image, PartitionImage now, IsrChange change, BrokerId leader)
    {
        // A leader with newer epochs shows that another controller has replaced this one.
        if (change.LeaderEpoch > now.LeaderEpoch || change.PartitionEpoch > now.PartitionEpoch) return ErrorCode.NotController;
        if (change.LeaderEpoch < now.LeaderEpoch) return ErrorCode.FencedLeaderEpoch;
        if (leader != now.Leader) return ErrorCode.InvalidRequest;
        if (change.PartitionEpoch < now.PartitionEpoch) return ErrorCode.InvalidUpdateVersion;
        if (!change.Isr.Any(r => r.Broker == leader)) return ErrorCode.InvalidRequest;
        if (change.Isr.Select(r => r.Broker).Distinct().Count() < change.Isr.Length) return ErrorCode.InvalidRequest;
        foreach (var replica in change.Isr)
        {
            if (!now.Replicas.Contains(replica.Broker)) return ErrorCode.InvalidRequest;
            if (now.Offline.Contains(replica.Broker)) return ErrorCode.IneligibleReplica;
            if (!image.Brokers.TryGetValue(replica.Broker, out var broker)) return ErrorCode.IneligibleReplica;
            // A replica whose broker has registered again may have lost records since it fetched from the leader.
            var isAnother = replica.BrokerEpoch != -1 && replica.BrokerEpoch != broker.Epoch;
            if (isAnother || (!broker.IsActive && replica.Broker != leader)) return ErrorCode.IneligibleReplica;
        }
        return ErrorCode.None;
    }
}
