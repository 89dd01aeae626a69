using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>
/// Finalizes a partition change: completes any reassignment, determines the eligible leader replicas, elects a leader, and bumps the
/// epochs. Every partition change goes through this class.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of the partition</term><description>transitions</description></listheader>
/// <item><term>has a leader</term><description>the leader leaves the ISR, or its broker stops or is fenced → the first other active
/// replica of the ISR leads, else <b>no leader</b></description></item>
/// <item><term>no leader</term><description><see cref="LeaderElection"/> finds a replica → <b>has a leader</b></description></item>
/// <item><term>moving</term><description>all added replicas are in sync → the removed replicas go, and the move is done. Cancelled → the
/// added replicas go</description></item>
/// </list>
/// A replica whose broker is not active, or whose storage has failed, never leads. The leader epoch grows with each new leader, the
/// partition epoch with each change.
/// </remarks>
internal readonly ref struct PartitionTransition(MetadataImage image, TopicImage topic, TopicPolicy policy)
{
    private const ReplicaFaultKind EndedByIsr = ReplicaFaultKind.AnyIncomplete | ReplicaFaultKind.Diverged;

    private readonly MetadataImage _image = image;
    private readonly TopicImage _topic = topic;
    private readonly TopicPolicy _policy = policy;

    /// <returns>The partition after the change, or the same object if nothing changes.</returns>
    public PartitionImage Next(PartitionImage before, PartitionEdit edit, out MetadataEvent.UncleanElection? unclean)
    {
        unclean = null;
        var replicas = edit.Replicas;
        var isr = edit.Isr;
        var adding = edit.Adding;
        var removing = edit.Removing;
        if (IsMoveDone(edit, edit.Health ?? before.Health))
        {
            replicas = replicas.RemoveRange(removing);
            isr = isr.RemoveRange(removing);
            adding = [];
            removing = [];
        }
        var offline = edit.Offline.RemoveAll(r => !replicas.Contains(r));
        isr = isr.RemoveAll(offline.Contains);
        var least = _policy.MinInSyncOf(replicas.RemoveRange(adding));
        var elr = Eligible(before.Elr.Union(before.Isr).Except(edit.Incomplete), isr, replicas, least);
        var health = HealthOf(before, edit, replicas, isr.Length >= least);
        var candidate = before with { Replicas = replicas, Isr = isr, Elr = elr, Offline = offline, Health = health };
        if (!before.Leader.IsNone) candidate = candidate with { LastLeader = before.Leader };
        var (leader, isUnclean, loss) = new LeaderElection(_image, candidate, edit, _policy).Run();
        Invariant.Holds(leader.IsNone || replicas.Contains(leader));
        Invariant.Holds(!isUnclean || edit.Unclean || _policy.UncleanElection);
        // A replica that is not known to be complete leads only after a comparison of the logs, or by an unclean election.
        Invariant.Holds(leader.IsNone || isr.Contains(leader) || elr.Contains(leader) || candidate.NeedsLogComparison || isUnclean);
        if (isUnclean)
        {
            var lost = isr.IsEmpty ? elr.IsEmpty ? candidate.LastKnownElr : elr : isr;
            unclean = new MetadataEvent.UncleanElection(_topic.Id, before.Index, leader, before.LeaderEpoch.Next(), lost);
            isr = [leader];
            elr = [];
        }
        else if (!leader.IsNone && !isr.Contains(leader))
        {
            // The other replicas stay eligible, because the leader commits nothing before the ISR has grown again.
            elr = Eligible(elr.Union(isr.Except(edit.Incomplete)), [leader], replicas, least);
            isr = [leader];
        }
        if (!leader.IsNone && !health.Faults.IsEmpty) isr = WithoutStragglers(isr, health, leader, before.Leader, least);
        if (loss is { } lostRecords) health = WithoutEndsAfter(health, lostRecords.From).WithLoss(lostRecords);

        var lastLeader = !leader.IsNone ? BrokerId.None : before.Leader.IsNone ? before.LastLeader : before.Leader;
        var isNewEpoch = edit.NewLeaderEpoch || leader != before.Leader || before.Replicas.Except(replicas).Any();
        var epoch = isNewEpoch ? before.LeaderEpoch.Next() : before.LeaderEpoch;
        var lacksDiverged = !leader.IsNone && leader != before.Leader
            && health.Faults.Any(fault => fault.Replica != leader && health.KeepsLostRecords(fault.Replica));
        var after = new PartitionImage(before.Index, replicas, isr, leader, epoch, before.PartitionEpoch + 1)
        {
            Elr = elr,
            Adding = adding,
            Removing = removing,
            LastLeader = lastLeader,
            Offline = offline,
            UncleanEpoch = isUnclean ? before.LeaderEpoch.Next()
                : !before.Health.Faults.IsEmpty && CompletesAcceptedLoss(before, replicas, isr.Remove(leader)) ? epoch
                : before.UncleanEpoch,
            LossEpoch = loss is not null || lacksDiverged ? epoch : before.LossEpoch,
            Health = health.IsHealthy ? PartitionHealth.Healthy : health with
            {
                LastKnownElr = isUnclean || isr.Length >= least ? [] : health.LastKnownElr.RemoveAll(isr.Contains),
                // A replica that is in sync again has all committed records, and its log agrees with the leader's.
                Faults = health.Faults.RemoveAll(fault => isr.Contains(fault.Replica) && (fault.Kind & EndedByIsr) != 0),
                Positions = leader.IsNone && !isNewEpoch ? health.Positions : [],
            },
        };
        return IsSame(before, after) && !edit.NewPartitionEpoch ? before : after;
    }

    /// <summary>New records reuse the offsets of a recorded loss, so the replicas' former ends must not prove another one.</summary>
    private static PartitionHealth WithoutEndsAfter(PartitionHealth health, Offset end) => end.IsNone ? health : health with
    {
        Faults =
        [
            .. health.Faults.Select(fault => (fault.Kind & ReplicaFaultKind.AnyIncomplete) != 0 && fault.To > end
                ? fault with { From = Offset.Min(fault.From, end), To = end }
                : fault),
        ],
    };

    /// <summary>True if a diverged replica whose loss was accepted has rejoined as a follower, or is removed. Its fault then ends, but
    /// other replicas may still have the records that it has given up.</summary>
    private static bool CompletesAcceptedLoss(
        PartitionImage before, ImmutableArray<BrokerId> replicas, ImmutableArray<BrokerId> inSyncFollowers) =>
        before.Health.Faults.Any(fault => fault is { Kind: ReplicaFaultKind.Diverged, IsAccepted: true }
            && (inSyncFollowers.Contains(fault.Replica) || !replicas.Contains(fault.Replica)));

    /// <summary>Removes the followers that would delay every commit, as far as <c>min.insync.replicas</c> allows: those with a stalled
    /// disk, and a leader that was just replaced as unreachable. The latter rejoins as soon as it fetches from its successor.</summary>
    private static ImmutableArray<BrokerId> WithoutStragglers(
        ImmutableArray<BrokerId> isr, PartitionHealth health, BrokerId leader, BrokerId formerLeader, int least)
    {
        var stragglers = isr.Remove(leader).Where(
            replica => health.HoldsUp(replica, leader) || (replica == formerLeader && health.Has(replica, ReplicaFaultKind.Unreachable)));
        var remaining = isr.RemoveRange(stragglers.Take(isr.Length - least));
        Invariant.Holds(remaining.Contains(leader) && remaining.Length >= Math.Min(least, isr.Length));
        return remaining;
    }

    /// <summary>True if all added replicas are in sync, and enough replicas are in sync without the removed ones.</summary>
    private bool IsMoveDone(PartitionEdit edit, PartitionHealth health)
    {
        if (edit.Adding.IsEmpty && edit.Removing.IsEmpty) return false;
        var isr = edit.Isr;
        // A removed replica may have the only intact copy of corrupt offsets, or of committed records that the leader lacks.
        if (!edit.Removing.IsEmpty && isr.Except(edit.Removing).All(r => health.Has(r, ReplicaFaultKind.AnyCorruption))) return false;
        if (edit.Removing.Any(health.KeepsLostRecords)) return false;
        var staying = edit.Isr.Count(r => !edit.Removing.Contains(r));
        var target = edit.Replicas.Length - edit.Removing.Length;
        return edit.Adding.All(isr.Contains) && staying >= Math.Max(1, _policy.MinInSync.Of(target));
    }

    /// <param name="least">The smallest ISR with which the leader commits records.</param>
    private static ImmutableArray<BrokerId> Eligible(
        IEnumerable<BrokerId> complete, ImmutableArray<BrokerId> isr, ImmutableArray<BrokerId> replicas, int least) =>
        isr.Length >= least ? [] : [.. replicas.Intersect(complete).Where(r => !isr.Contains(r))];

    /// <summary>Returns the health before the election: replicas that lose their eligibility are remembered, and removed replicas are
    /// forgotten.</summary>
    private static PartitionHealth HealthOf(PartitionImage before, PartitionEdit edit, ImmutableArray<BrokerId> replicas, bool commits)
    {
        var health = edit.Health ?? before.Health;
        if (health.IsHealthy && edit.Incomplete.IsEmpty) return health;
        var demoted = edit.Incomplete.Where(r => before.Isr.Contains(r) || before.Elr.Contains(r));
        return health with
        {
            LastKnownElr = commits ? [] : [.. replicas.Intersect(health.LastKnownElr.Union(demoted))],
            Faults = health.Faults.RemoveAll(fault => !replicas.Contains(fault.Replica)),
            Positions = health.Positions.RemoveAll(position => !replicas.Contains(position.Replica)),
        };
    }

    private static bool IsSame(PartitionImage a, PartitionImage b) =>
        a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.LastLeader == b.LastLeader
        && a.Replicas.SequenceEqual(b.Replicas) && a.Isr.SequenceEqual(b.Isr) && a.Elr.SequenceEqual(b.Elr)
        && a.Adding.SequenceEqual(b.Adding) && a.Removing.SequenceEqual(b.Removing) && a.Offline.SequenceEqual(b.Offline)
        && a.Health == b.Health;
}

/// <summary>A requested change of a partition. <see cref="PartitionTransition"/> adds what follows from it.</summary>
internal sealed record PartitionEdit(
    ImmutableArray<BrokerId> Replicas, ImmutableArray<BrokerId> Isr, ImmutableArray<BrokerId> Adding,
    ImmutableArray<BrokerId> Removing)
{
    /// <summary>Replicas whose storage has failed.</summary>
    public ImmutableArray<BrokerId> Offline { get; init; } = [];

    /// <summary>Replicas that may have lost committed records.</summary>
    public ImmutableArray<BrokerId> Incomplete { get; init; } = [];

    /// <summary>The new health, or null if it changes only by what follows from the rest of the edit.</summary>
    public PartitionHealth? Health { get; init; }

    /// <summary>The election no longer waits for positions that it can do without.</summary>
    public bool IsOverdue { get; init; }

    /// <summary>The leader gets a new epoch, even if it stays the same.</summary>
    public bool NewLeaderEpoch { get; init; }

    /// <summary>The partition gets a new partition epoch, even if nothing else changes.</summary>
    public bool NewPartitionEpoch { get; init; }

    /// <summary>The first replica leads if it is in sync.</summary>
    public bool Preferred { get; init; }

    /// <summary>If there would be no leader, any replica may lead, though it may lack records.</summary>
    public bool Unclean { get; init; }

    /// <summary>Changes only what follows from brokers and configs.</summary>
    public static PartitionEdit Of(PartitionImage p) =>
        new(p.Replicas, p.Isr, p.Adding, p.Removing) { Offline = p.Offline };

    /// <summary>Removes a replica from the ISR.</summary>
    public static PartitionEdit Without(PartitionImage p, BrokerId replica) => Of(p) with { Isr = p.Isr.Remove(replica) };
}
