using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>
/// Completes a change of one partition: ends its reassignment, decides which replicas are eligible leaders, elects a leader, and increases
/// the epochs. All changes of partitions go through here.
/// </summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>state of the partition</term><description>transitions</description></listheader>
/// <item><term>has a leader</term><description>the leader leaves the ISR, or its broker stops or is fenced → the first other active
/// replica of the ISR leads, else <b>no leader</b></description></item>
/// <item><term>no leader</term><description>becomes active: a replica of the ISR; an eligible leader replica; the last leader, if the ISR
/// and the eligible replicas are empty, as no other replica can have more records; any replica, if an unclean election is allowed → <b>has
/// a leader</b></description></item>
/// <item><term>moving</term><description>all added replicas are in sync → the removed replicas go, and the move is done. Cancelled → the
/// added replicas go</description></item>
/// </list>
/// A replica whose broker is not active, or whose storage has failed, never leads. The leader epoch grows with each new leader, the
/// partition epoch with each change.
/// </remarks>
internal readonly ref struct PartitionTransition(MetadataImage image, TopicImage topic, TopicPolicy policy)
{
    private readonly MetadataImage _image = image;
    private readonly TopicImage _topic = topic;
    private readonly TopicPolicy _policy = policy;

    /// <returns>The partition after the change, or the same object if nothing changes.</returns>
    public PartitionImage Next(PartitionImage before, PartitionEdit edit, out MetadataEvent.UncleanElection? unclean)
    {
        unclean = null;
        var (replicas, isr, adding, removing) = (edit.Replicas, edit.Isr, edit.Adding, edit.Removing);
        if (IsMoveDone(edit))
        {
            replicas = replicas.RemoveRange(removing);
            isr = isr.RemoveRange(removing);
            (adding, removing) = ([], []);
        }
        var offline = edit.Offline.RemoveAll(r => !replicas.Contains(r));
        isr = isr.RemoveAll(offline.Contains);
        var least = _policy.MinInSyncOf(replicas.RemoveRange(adding));
        var elr = Eligible(before.Elr.Union(before.Isr).Where(r => r != edit.Incomplete), isr, replicas, least);
        var leader = Elect(before, edit with { Offline = offline }, replicas, isr, elr, out var isUnclean);
        if (isUnclean)
        {
            var lost = isr.IsEmpty ? elr.IsEmpty ? [before.LastLeader.IsNone ? before.Leader : before.LastLeader] : elr : isr;
            unclean = new MetadataEvent.UncleanElection(_topic.Id, before.Index, leader, before.LeaderEpoch.Next(), lost);
            (isr, elr) = ([leader], []);
        }
        else if (!leader.IsNone && !isr.Contains(leader))
        {
            // The other replicas stay eligible, because the leader commits nothing before the ISR has grown again.
            elr = Eligible(elr.Remove(leader), [leader], replicas, least);
            isr = [leader];
        }
        var lastLeader = !leader.IsNone ? BrokerId.None : before.Leader.IsNone ? before.LastLeader : before.Leader;
        var isNewEpoch = edit.NewLeaderEpoch || leader != before.Leader || before.Replicas.Except(replicas).Any();
        var after = new PartitionImage(
            before.Index, replicas, isr, leader, isNewEpoch ? before.LeaderEpoch.Next() : before.LeaderEpoch,
            before.PartitionEpoch + 1)
        {
            Elr = elr,
            Adding = adding,
            Removing = removing,
            LastLeader = lastLeader,
            Offline = offline,
            UncleanEpoch = isUnclean ? before.LeaderEpoch.Next() : before.UncleanEpoch,
        };
        return IsSame(before, after) ? before : after;
    }

    /// <summary>True if all added replicas are in sync, and enough replicas are in sync without the removed ones.</summary>
    private bool IsMoveDone(PartitionEdit edit)
    {
        if (edit.Adding.IsEmpty && edit.Removing.IsEmpty) return false;
        var isr = edit.Isr;
        var staying = edit.Isr.Count(r => !edit.Removing.Contains(r));
        var target = edit.Replicas.Length - edit.Removing.Length;
        return edit.Adding.All(isr.Contains) && staying >= Math.Max(1, Math.Min(_policy.MinInSync, target));
    }

    /// <param name="least">The smallest ISR with which the leader commits records.</param>
    private static ImmutableArray<BrokerId> Eligible(
        IEnumerable<BrokerId> complete, ImmutableArray<BrokerId> isr, ImmutableArray<BrokerId> replicas, int least) =>
        isr.Length >= least ? [] : [.. replicas.Intersect(complete).Where(r => !isr.Contains(r))];

    private BrokerId Elect(
        PartitionImage before, PartitionEdit edit, ImmutableArray<BrokerId> replicas, ImmutableArray<BrokerId> isr,
        ImmutableArray<BrokerId> elr, out bool isUnclean)
    {
        isUnclean = false;
        if (edit.Preferred && isr.Contains(replicas[0]) && CanLead(replicas[0], edit)) return replicas[0];
        if (isr.Contains(before.Leader) && CanLead(before.Leader, edit)) return before.Leader;
        foreach (var replica in replicas)
            if (isr.Contains(replica) && CanLead(replica, edit)) return replica;
        // A broker that is about to stop leads until another broker can lead, or until it is fenced.
        if (isr.Contains(before.Leader) && _image.IsServing(before.Leader)) return before.Leader;
        foreach (var replica in replicas)
            if (isr.Contains(replica) && _image.IsServing(replica)) return replica;
        foreach (var replica in replicas)
            if (elr.Contains(replica) && CanLead(replica, edit)) return replica;
        if (isr.IsEmpty && elr.IsEmpty)
        {
            var last = before.Leader.IsNone ? before.LastLeader : before.Leader;
            if (replicas.Contains(last) && CanLead(last, edit)) return last;
        }
        if (!edit.Unclean && !_policy.UncleanElection) return BrokerId.None;
        foreach (var replica in replicas)
        {
            if (!CanLead(replica, edit)) continue;
            isUnclean = true;
            return replica;
        }
        return BrokerId.None;
    }

    private bool CanLead(BrokerId replica, PartitionEdit edit) => _image.IsActive(replica) && !edit.Offline.Contains(replica);

    private static bool IsSame(PartitionImage a, PartitionImage b) =>
        a.Leader == b.Leader && a.LeaderEpoch == b.LeaderEpoch && a.LastLeader == b.LastLeader
        && a.Replicas.SequenceEqual(b.Replicas) && a.Isr.SequenceEqual(b.Isr) && a.Elr.SequenceEqual(b.Elr)
        && a.Adding.SequenceEqual(b.Adding) && a.Removing.SequenceEqual(b.Removing) && a.Offline.SequenceEqual(b.Offline);
}

/// <summary>A requested change of a partition. <see cref="PartitionTransition"/> adds what follows from it.</summary>
internal sealed record PartitionEdit(
    ImmutableArray<BrokerId> Replicas, ImmutableArray<BrokerId> Isr, ImmutableArray<BrokerId> Adding,
    ImmutableArray<BrokerId> Removing)
{
    /// <summary>Replicas whose storage has failed.</summary>
    public ImmutableArray<BrokerId> Offline { get; init; } = [];

    /// <summary>A replica that may have lost committed records, or none.</summary>
    public BrokerId Incomplete { get; init; } = BrokerId.None;

    /// <summary>The leader gets a new epoch, even if it stays the same.</summary>
    public bool NewLeaderEpoch { get; init; }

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
