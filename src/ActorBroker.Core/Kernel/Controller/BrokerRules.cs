using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Changes partitions when brokers register, stop, or are fenced.</summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of a registration</term><description>transitions</description></listheader>
/// <item><term>none</term><description><see cref="Register"/> → fenced; active if the broker is alone</description></item>
/// <item><term>fenced</term><description>the broker is reachable and has published its registration → active. <see cref="Unregister"/>, if
/// it has no replicas → none</description></item>
/// <item><term>active</term><description>unreachable → fenced. About to stop → stopping</description></item>
/// <item><term>stopping</term><description>unreachable → fenced</description></item>
/// <item><term>each</term><description>registers again, with another process → fenced, with a new broker epoch</description></item>
/// </list>
/// A broker that is being decommissioned gets no new replicas, until it restarts without any.
/// </remarks>
internal static class BrokerRules
{
    public static Decision Register(MetadataImage image, ControllerCommand.RegisterBroker command, ControllerPolicy policy)
    {
        var id = command.Broker;
        var clusterId = image.ClusterId.Length == 0 ? command.NewClusterId : image.ClusterId;
        var before = image.Brokers.GetValueOrDefault(id);
        var isRepeated = before is not null && command.Incarnation != 0 && before.Incarnation == command.Incarnation;
        if (isRepeated) return new Decision([], new ControllerCommand.RegisterBroker.Answer(clusterId, before!.Epoch));
        if (image.ClusterId.Length > 0 && VersionRules.Admits(image, command.Versions) is { IsOk: false } refusal)
            return new Decision([], new ControllerCommand.RegisterBroker.Answer(clusterId, -1, refusal));
        if (command.Endpoints.IsDefaultOrEmpty && AdmitsOnlyController(image, id) is { IsOk: false } noController)
            return new Decision([], new ControllerCommand.RegisterBroker.Answer(clusterId, -1, noController));
        if (before is not null && command.RivalIsAlive)
            return new Decision(
                [],
                new ControllerCommand.RegisterBroker.Answer(clusterId, -1, new ApiResult(
                    ErrorCode.DuplicateBrokerRegistration,
                    $"Another process is already registered as broker {id}. Give each broker a unique broker.id.")));

        var sweep = new PartitionSweep(image, policy);
        if (image.ClusterId.Length == 0) sweep.Add(new MetadataEvent.ClusterCreated(clusterId));
        var level = (MetadataVersion)Math.Min((short)command.Versions.Max, (short)MetadataVersions.Supported.Max);
        if (image.ClusterId.Length == 0 && !image.Allows(level)) sweep.Add(new MetadataEvent.MetadataVersionRaised(level));
        var epoch = (before?.Epoch ?? 0) + 1;
        sweep.Because(new MetadataEvent.BrokerRegistered(
            new BrokerImage(id, epoch, command.Endpoints, command.Rack)
            {
                Incarnation = command.Incarnation,
                Versions = command.Versions,
                Settings = command.Settings,
                Directories = command.Directories,
                IsFenced = command.IsFenced,
                // The controller removes a decommissioned broker without replicas when the broker stops, so that broker returns as a new
                // one.
                IsDraining = before is { IsDraining: true } && image.HasReplicas(id),
            }));
        var isClean = before is not null && command.PreviousEpoch == before.Epoch && HasAllDirectories(before, command);
        sweep.All(p => p.Replicas.Contains(id) ? Returned(p, id, isClean, command.IsFenced) : null);
        return new Decision(sweep.Events, new ControllerCommand.RegisterBroker.Answer(clusterId, epoch));
    }

    /// <summary>Checks a node that has only the controller role.</summary>
    private static ApiResult AdmitsOnlyController(MetadataImage image, BrokerId id) =>
        !image.HasReplicas(id) ? ApiResult.Ok
        : new(
            ErrorCode.InvalidRequest,
            $"Broker {id} still hosts replicas, so it requires the broker role. Start it with that role, then move the replicas by running "
            + $"'actorbroker cluster remove-voter {id}' (if it is a voter) and 'actorbroker cluster decommission {id}'.");

    /// <summary>Gives a new leader epoch to a partition whose leader registers again. The broker may have lost records that it had not
    /// flushed, and readers must be able to distinguish these records from the new ones at the same offsets.</summary>
    /// <remarks>A broker that may have lost records is neither in sync nor eligible. It copies the records of the other replicas, or
    /// takes part in a log comparison. Its replicas count as online again; if the storage still fails, the broker reports that.</remarks>
    private static PartitionEdit Returned(PartitionImage p, BrokerId id, bool isClean, bool isFenced)
    {
        var edit = PartitionEdit.Of(p) with
        {
            NewLeaderEpoch = p.Leader == id,
            Offline = p.Offline.Remove(id),
            Health = p.Health.IsHealthy ? null : p.Health.WithoutPosition(id).WithoutFaults(id, ReplicaFaultKind.OfProcess),
        };
        if (isFenced) edit = edit with { Isr = p.Isr.Remove(id) };
        if (isClean) return edit;
        var othersMayBeBetter = p.Replicas.Length > 1;
        return edit with { Isr = othersMayBeBetter ? edit.Isr.Remove(id) : edit.Isr, Incomplete = [id] };
    }

    /// <summary>A clean stop vouches only for the directories that are still there.</summary>
    private static bool HasAllDirectories(BrokerImage before, ControllerCommand.RegisterBroker command) =>
        before.Directories.All(known => command.Directories.Any(found => found.Id == known.Id));

    public static Decision Change(MetadataImage image, ControllerCommand.ChangeBroker command, ControllerPolicy policy)
    {
        var result = Find(image, command.Broker, out var broker);
        if (result.IsOk && broker!.Epoch != command.Epoch)
            result = new ApiResult(
                ErrorCode.StaleBrokerEpoch, $"Broker {broker.Id} has since re-registered with epoch {broker.Epoch}.");
        if (!result.IsOk) return new Decision([], new ControllerCommand.ChangeBroker.Answer(result, 0));

        var sweep = new PartitionSweep(image, policy);
        var next = command.Change switch
        {
            BrokerChange.Fence => broker! with { IsFenced = true },
            BrokerChange.Unfence => broker! with { IsFenced = false },
            BrokerChange.Stop => broker! with { IsStopping = true },
            _ => broker! with { IsDraining = false },
        };
        if (next != broker)
            sweep.Because(new MetadataEvent.BrokerChanged(next.Id, next.Epoch, next.IsFenced, next.IsStopping, next.IsDraining));
        switch (command.Change)
        {
            case BrokerChange.Fence:
                sweep.All(p => p.Replicas.Contains(next.Id) ? PartitionEdit.Without(p, next.Id) : null);
                break;
            case BrokerChange.Unfence:
                sweep.All(p => p.Leader.IsNone && p.Replicas.Contains(next.Id) ? PartitionEdit.Of(p) : null);
                break;
            // The broker keeps leading the partitions that have no other active in-sync replica, until it stops.
            case BrokerChange.Stop:
                sweep.All(
                    p => p.Isr.Contains(next.Id) && p.Isr.Any(sweep.Image.IsActive) ? PartitionEdit.Without(p, next.Id) : null);
                break;
            case BrokerChange.Undrain when broker!.IsDraining:
                ReassignmentRules.CancelMovesFrom(next.Id, sweep, policy);
                break;
        }
        // The count omits partitions without another active replica, because the broker would wait for them in vain.
        var leads = sweep.Image.Topics.Values.Sum(t => t.Partitions.Count(
            p => p.Leader == next.Id && p.Replicas.Any(r => r != next.Id && sweep.Image.IsActive(r))));
        return new Decision(sweep.Events, new ControllerCommand.ChangeBroker.Answer(ApiResult.Ok, leads));
    }

    public static Decision Unregister(MetadataImage image, ControllerCommand.UnregisterBroker command, ControllerPolicy policy)
    {
        var result = Find(image, command.Broker, out var broker);
        if (result.IsOk && !broker!.IsFenced)
            result = new ApiResult(ErrorCode.InvalidRequest, $"Broker {broker.Id} is running. Stop it first.");
        if (result.IsOk && policy.Voters.Contains(command.Broker))
            result = new ApiResult(
                ErrorCode.InvalidRequest,
                $"Broker {command.Broker} is a voter. Remove it from the quorum first: actorbroker cluster remove-voter {command.Broker}");
        if (result.IsOk && image.HasReplicas(command.Broker))
            result = new ApiResult(
                ErrorCode.InvalidRequest,
                $"Broker {command.Broker} still hosts replicas, which would be lost. Move them first: actorbroker cluster decommission "
                + $"{command.Broker}");
        return new Decision(
            result.IsOk ? [new MetadataEvent.BrokerUnregistered(command.Broker)] : [],
            new ControllerCommand.UnregisterBroker.Answer(result));
    }

    public static ApiResult Find(MetadataImage image, BrokerId id, out BrokerImage? broker) =>
        image.Brokers.TryGetValue(id, out broker)
            ? ApiResult.Ok
            : new ApiResult(
                ErrorCode.BrokerIdNotRegistered, $"Broker {id} does not exist. Known brokers: {string.Join(", ", image.Brokers.Keys)}.");
}
