using ActorBroker.Core.Balancing;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Moves all replicas away from a decommissioned broker, including those that are being moved to it.</summary>
internal static class DecommissionRules
{
    public static Decision Decommission(MetadataImage image, ControllerCommand.DecommissionBroker command, ControllerPolicy policy)
    {
        var result = BrokerRules.Find(image, command.Broker, out var broker);
        if (!result.IsOk) return new Decision([], new ControllerCommand.DecommissionBroker.Answer(result, 0));
        if (policy.Voters.Contains(command.Broker))
            return new Decision([], new ControllerCommand.DecommissionBroker.Answer(
                new ApiResult(
                    ErrorCode.InvalidRequest,
                    $"Broker {command.Broker} is a voter and stores the controller journal. Remove it from the quorum first: actorbroker "
                    + $"cluster remove-voter {command.Broker}"),
                0));
        var load = BalanceRules.LoadOf(image, [command.Broker]);
        var moves = ReplicaBalance.Repair(load, BalanceRules.MaxSteps(load));
        var stuck = load.Partitions.Count(p => p.Replicas.Contains(command.Broker)) - moves.Length;
        if (stuck > 0)
            return new Decision([], new ControllerCommand.DecommissionBroker.Answer(
                new ApiResult(
                    ErrorCode.InvalidReplicationFactor,
                    $"Too few brokers would remain for the replicas of {stuck} partition(s). Add a broker or lower the replication "
                    + "factor."),
                0));
        var draining = new MetadataEvent.BrokerChanged(
            broker!.Id, broker.Epoch, broker.IsFenced, broker.IsStopping, IsDraining: true);
        var moved = BalanceRules.Start(image.Apply(draining), moves, policy);
        return new Decision(
            broker.IsDraining ? moved : [draining, .. moved],
            new ControllerCommand.DecommissionBroker.Answer(ApiResult.Ok, moves.Length));
    }
}
