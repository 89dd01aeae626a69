using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>
/// Moves replicas (KIP-455): the new ones are added, and when all of them are in sync, the old ones are removed. Until then a move can be
/// cancelled, or get another target.
/// </summary>
internal static class ReassignmentRules
{
    public static Decision Alter(MetadataImage image, ControllerCommand.AlterReassignments command, ControllerPolicy policy)
    {
        var sweep = new PartitionSweep(image, policy);
        var results = ImmutableArray.CreateBuilder<PartitionResult>(command.Partitions.Length);
        var twice = command.Partitions.GroupBy(p => p.Partition).Where(g => g.Count() > 1).Select(g => g.Key).ToHashSet();
        foreach (var moves in command.Partitions.GroupBy(p => p.Partition.Topic, StringComparer.Ordinal))
        {
            var edits = new Dictionary<int, PartitionEdit>();
            foreach (var move in moves)
            {
                PartitionEdit? edit = null;
                var result = twice.Contains(move.Partition)
                    ? new ApiResult(ErrorCode.InvalidRequest, $"Partition '{move.Partition}' appears more than once in the request.")
                    : Alter(sweep.Image, move, command.AllowReplicationFactorChange, policy, out edit);
                if (edit is not null) edits.Add(move.Partition.Partition, edit);
                results.Add(new PartitionResult(move.Partition, result));
            }
            if (edits.Count > 0) sweep.Topic(sweep.Image.Topic(moves.Key)!, p => edits.GetValueOrDefault(p.Index));
        }
        return new Decision(sweep.Events, new ControllerCommand.AlterReassignments.Answer(results.DrainToImmutable()));
    }

    /// <summary>Cancels the moves that remove a replica from the broker. A move that can't be cancelled safely continues.</summary>
    public static void CancelMovesFrom(BrokerId broker, PartitionSweep sweep, ControllerPolicy policy)
    {
        foreach (var topic in sweep.Image.TopicsById.Values.OrderBy(t => t.Name, StringComparer.Ordinal))
        {
            var topicPolicy = TopicPolicy.Of(topic.Name, sweep.Image, policy);
            sweep.Topic(topic, p => p.Removing.Contains(broker) && Cancel(p, topicPolicy, out var edit).IsOk ? edit : null);
        }
    }

    /// <param name="edit">The change of the partition, or null after an error.</param>
    private static ApiResult Alter(
        MetadataImage image, Reassignment move, bool allowOtherFactor, ControllerPolicy policy, out PartitionEdit? edit)
    {
        edit = null;
        if (image.Partition(move.Partition) is not { } now)
            return new ApiResult(ErrorCode.UnknownTopicOrPartition, $"Partition '{move.Partition}' does not exist.");
        var topic = TopicPolicy.Of(move.Partition.Topic, image, policy);
        return move.Replicas.IsDefault ? Cancel(now, topic, out edit) : Move(image, now, move.Replicas, allowOtherFactor, topic, out edit);
    }

    private static ApiResult Cancel(PartitionImage now, TopicPolicy topic, out PartitionEdit? edit)
    {
        edit = null;
        if (!now.IsMoving) return new ApiResult(ErrorCode.NoReassignmentInProgress, "No reassignment is in progress for the partition.");
        if (!Needed(now, now.Adding, topic).IsEmpty)
            return new ApiResult(
                ErrorCode.InvalidReplicaAssignment,
                "Canceling the reassignment would leave fewer than min.insync.replicas replicas with a complete log, or delete the "
                + "only intact copy of some records. Wait until the original replicas are in sync and repaired, or accept the loss.");
        edit = new PartitionEdit(now.Replicas.RemoveRange(now.Adding), now.Isr.RemoveRange(now.Adding), [], []) { Offline = now.Offline };
        return ApiResult.Ok;
    }

    private static ApiResult Move(
        MetadataImage image, PartitionImage now, ImmutableArray<BrokerId> target, bool allowOtherFactor, TopicPolicy topic,
        out PartitionEdit? edit)
    {
        edit = null;
        // A replica may be on a broker that is down. The move then waits for the broker, and can be cancelled.
        var result = PartitionRules.CheckReplicas(image, target);
        if (!result.IsOk) return result;
        // The origin is the list of replicas before the current move, if there is a move.
        var origin = now.Replicas.RemoveRange(now.Adding);
        if (!allowOtherFactor && target.Length != origin.Length)
            return new ApiResult(
                ErrorCode.InvalidReplicationFactor,
                $"The partition has {origin.Length} replica(s), but the target assignment has {target.Length}.");
        var adding = target.RemoveRange(origin);
        var abandoned = now.Adding.RemoveRange(target);
        // These stay until the new target is in sync, like the original replicas.
        var needed = Needed(now, abandoned, topic);
        ImmutableArray<BrokerId> removing = [.. origin.RemoveRange(target), .. needed];
        var isr = now.Isr.RemoveRange(abandoned.RemoveRange(needed));
        edit = new PartitionEdit([.. target, .. removing], isr, adding, removing) { Offline = now.Offline };
        return ApiResult.Ok;
    }

    /// <summary>Returns the replicas that can't be deleted yet, because too few others have all acknowledged records.</summary>
    /// <param name="abandoned">Replicas that the current move has added, but that are no longer wanted.</param>
    private static ImmutableArray<BrokerId> Needed(PartitionImage now, ImmutableArray<BrokerId> abandoned, TopicPolicy topic)
    {
        var complete = now.Isr.AddRange(now.Elr);
        if (complete.IsEmpty) return abandoned; // Any of them may have the longest log.
        // Records were acknowledged on the promise of this many copies, and a remaining replica may have just lost its own.
        var least = topic.MinInSyncOf(now.Replicas.RemoveRange(now.Adding));
        // An eligible replica may have lost records, so it can't replace an in-sync replica.
        var emptiesIsr = !now.Isr.IsEmpty && now.Isr.All(abandoned.Contains);
        var remaining = complete.RemoveRange(abandoned);
        var leavesOnlyCorrupt = remaining.All(replica => now.Health.Has(replica, ReplicaFaultKind.AnyCorruption));
        var needsComplete = emptiesIsr || remaining.Length < least || leavesOnlyCorrupt;
        return [.. abandoned.Where(replica => (needsComplete && complete.Contains(replica)) || now.Health.KeepsLostRecords(replica))];
    }
}
