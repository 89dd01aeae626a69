using System.Collections.Immutable;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>The settings of <c>auto.replica.rebalance.enable</c>.</summary>
/// <param name="DeadAfter">The replicas of a broker move away when it has been fenced for this long.</param>
/// <param name="BytesPerSecond">The throttle of each broker.</param>
internal sealed record BalancePolicy(TimeSpan Interval, TimeSpan DeadAfter, long BytesPerSecond)
{
    /// <returns>Null if the controller does not balance replicas.</returns>
    public static BalancePolicy? From(BrokerSettings settings) => BrokerConfigs.AutoReplicaRebalanceEnable.Of(settings)
        ? new(
            BrokerConfigs.ReplicaRebalanceCheckInterval.Of(settings),
            BrokerConfigs.ReplicaRebalanceDeadBroker.Of(settings),
            BrokerConfigs.ReplicaRebalanceThrottledRate.Of(settings))
        : null;
}

/// <summary>Runs <see cref="ReplicaBalance"/> in the controller.</summary>
/// <remarks>A plan becomes reassignments and throttles in the metadata, all at once. The controller keeps nothing else of the plan, so the
/// next controller finishes the moves like any other reassignment.</remarks>
internal static class BalanceRules
{
    /// <summary>Limits the steps of a plan times the partitions, because each step searches the partitions of a broker.</summary>
    private const int MaxWork = 2_000_000;

    /// <summary>A broker has joined if a plan would give it more than this fraction of the average number of replicas.</summary>
    private const int JoinedFraction = 10;

    /// <summary>Balances the cluster if a broker has joined or is dead. Sizes that drift apart do not start a balance.</summary>
    public static Decision Balance(MetadataImage image, ControllerCommand.Balance command, ControllerPolicy policy)
    {
        // A broker may have returned while the command waited.
        var load = LoadOf(image, [.. command.Dead.Where(id => !image.IsServing(id))], command.Sizes);
        var moves = load.Lagging().Any() ? [] : NeededMoves(load);
        var throttles = ThrottleRules.For(moves, policy.Balance!.BytesPerSecond);
        var throttled = ConfigRules.Change(image, new ControllerCommand.ChangeConfigs(throttles), policy).Events;
        var started = Start(throttled.Aggregate(image, (i, e) => i.Apply(e)), moves, policy);
        return new Decision([.. throttled, .. started], new ControllerCommand.Balance.Answer(moves));
    }

    /// <summary>Describes the cluster for a plan. A partition that is being moved counts with its target replicas.</summary>
    /// <param name="sizes">The bytes of each partition. A partition that is missing, or a null dictionary, counts as 0 bytes.</param>
    public static ClusterLoad LoadOf(
        MetadataImage image, ImmutableArray<BrokerId> leaving, ImmutableDictionary<(TopicId, int), long>? sizes = null) => new(
        [.. image.DataBrokers.Select(b => new ClusterLoad.Broker(
            b.Id, b.Rack, leaving.Contains(b.Id) ? BrokerUse.Leaving : Placement.IsUsable(b) ? BrokerUse.Usable : BrokerUse.Away))],
        [.. image.Topics.Values.SelectMany(t => t.Partitions, (t, p) => new ClusterLoad.Partition(
            new(t.Name, p.Index), p.Target, p.Leader.IsNone ? [] : p.Isr, sizes?.GetValueOrDefault((t.Id, p.Index)) ?? 0))]);

    /// <summary>Limits the steps of one plan, because the controller does nothing else while it plans. A large balance takes several
    /// rounds.</summary>
    public static int MaxSteps(ClusterLoad load) => Math.Clamp(MaxWork / (load.Partitions.Length + 1), 20, 500);

    /// <summary>The events that start these moves.</summary>
    public static ImmutableArray<MetadataEvent> Start(MetadataImage image, ImmutableArray<ReplicaMove> moves, ControllerPolicy policy) =>
        ReassignmentRules.Alter(image, new([.. moves.Select(move => new Reassignment(move.Partition, move.To))]), policy).Events;

    private static ImmutableArray<ReplicaMove> NeededMoves(ClusterLoad load)
    {
        // Without a leader, the records of a partition are only on the dead broker, and a move could never end.
        load = load with { Partitions = load.Partitions.RemoveAll(p => p.Isr.IsEmpty) };
        var counts = load.Partitions.SelectMany(p => p.Replicas).CountBy(r => r).ToDictionary();
        var usable = load.Brokers.Where(b => b.Use == BrokerUse.Usable).Select(b => counts.GetValueOrDefault(b.Id)).ToList();
        var dead = load.Brokers.Where(b => b.Use == BrokerUse.Leaving && counts.ContainsKey(b.Id)).Select(b => b.Id).ToList();
        if (usable.Count == 0) return [];
        var tolerated = usable.Sum() / usable.Count / JoinedFraction;
        if (dead.Count == 0 && usable.Max() - usable.Min() <= Math.Max(tolerated, 1)) return []; // This check avoids the cost of a plan.

        var moves = ReplicaBalance.Plan(load, MaxSteps(load));
        var gains = moves.SelectMany(m => m.To.Select(b => (Broker: b, Gain: 1)).Concat(m.From.Select(b => (Broker: b, Gain: -1))))
            .AggregateBy(change => change.Broker, 0, (sum, change) => sum + change.Gain);
        var toleratedGain = Math.Min(tolerated, MaxSteps(load) / JoinedFraction); // One round gives a broker only a part of its share.
        return gains.Any(g => g.Value > toleratedGain || (g.Value < 0 && dead.Contains(g.Key))) ? moves : [];
    }
}
