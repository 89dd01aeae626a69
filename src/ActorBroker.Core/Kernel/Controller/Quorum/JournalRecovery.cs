using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>Makes a new journal from one voter's disk, after the disks of a majority were lost. That voter is the only voter of the new
/// journal, and all its entries up to the first corrupt one count as committed. The cluster keeps its id, so the other brokers can return
/// with the partitions that they still have.</summary>
/// <remarks>The lost voters may have committed changes that this disk lacks, and clients and logs may have seen them. So every counter
/// jumps past the values that the old journal can have used: epochs of the quorum and of leaders, producer ids, and the version of the
/// metadata. The id of the new journal says that it replaces the old journal (<see cref="JournalId"/>). A candidate that has received an
/// answer with the new id does not count a disk with the old journal, and the voter replaces that disk's journal when the new leader writes
/// to it.</remarks>
internal sealed class JournalRecovery
{
    private const int EpochJump = 100_000;
    private const long CounterJump = 1_000_000_000;

    private readonly BrokerId _self;
    private readonly QuorumVoter _voter;
    private readonly ClusterState _state;

    /// <param name="voter">The voter whose disk has the journal.</param>
    /// <param name="intact">The other voters that still have their partitions. The recovery assumes that brokers that are not voters have
    /// theirs.</param>
    /// <param name="upgrade">Converts the events of earlier releases.</param>
    /// <exception cref="WireException">An entry is damaged, or newer than this program.</exception>
    /// <exception cref="InvalidDataException">The snapshot or the first entry is corrupt.</exception>
    public JournalRecovery(
        BrokerId self, QuorumVoter voter, IEnumerable<BrokerId> intact, Func<JournalContent, JournalContent>? upgrade = null)
    {
        _self = self;
        _voter = voter;
        Lost = [.. voter.Voters!.Disks.Keys.Where(id => id != self).Except(intact)];
        if (voter.Damage is { IsCorrupt: true } damage && (damage.SnapshotEnd > Offset.Zero || damage.From == Offset.Zero))
            throw new InvalidDataException($"The controller journal can't be recovered, because {damage}. Use another voter's disk.");
        var intactEntries = voter.Entries.TakeWhile(entry => !entry.IsCorrupt).ToList();
        IntactEnd = (voter.Snapshot?.End ?? Offset.Zero) + intactEntries.Count;
        var journal = JournalContent.Read(voter.Snapshot, intactEntries);
        _state = (upgrade?.Invoke(journal) ?? journal).Restore();
    }

    /// <summary>The recovery discards the entries from this offset on.</summary>
    public Offset IntactEnd { get; }

    /// <summary>The metadata that is on the disk.</summary>
    public MetadataImage Image => _state.Image;

    /// <summary>The brokers whose partitions the recovery treats as lost.</summary>
    public ImmutableArray<BrokerId> Lost { get; }

    /// <summary>The partitions whose remaining replicas were not in sync, so their newest records are lost.</summary>
    public ImmutableArray<TopicPartition> Behind => Where(p => Remaining(p.Replicas).Length > 0 && Remaining([.. p.Isr, .. p.Elr]).IsEmpty);

    /// <summary>The partitions without a remaining replica, so all their records are lost.</summary>
    public ImmutableArray<TopicPartition> Gone => Where(p => Remaining(p.Replicas).IsEmpty);

    /// <summary>The changes of the disk. The snapshot replaces the old journal in one step, so a crash leaves one of the two
    /// journals.</summary>
    /// <param name="random">The random number for <see cref="JournalId.After"/>.</param>
    public ImmutableArray<VoterEffect> Effects(uint random)
    {
        var epoch = new Epoch(_voter.Meta.VotedEpoch.Value + EpochJump);
        var voters = new VoterSet(
            JournalId.After(_voter.Voters!.Journal, random),
            ImmutableSortedDictionary<BrokerId, VoterDisk>.Empty.Add(_self, new VoterDisk(_voter.Meta.Disk, IsFounding: true)));
        var changes = RouteCleanup.After(Image, new([.. Changes()], new RoutesResponse(ApiResult.Ok))).Events;
        var state = changes.Aggregate(_state, (before, change) => before.Apply(change));
        var snapshot = ClusterSnapshot.Of(state);
        // A lost entry may have moved a replica back to the broker that it had left. Only deletions are final.
        var events = snapshot.Events.RemoveAll(change => change is MetadataEvent.ReplicaRemoved { Broker.IsNone: false });
        using var wire = new WireWriter();
        new ClusterSnapshot(Image.Version + CounterJump, events, Jumped(state.FirstEpoch)).Write(wire);
        return
        [
            new VoterEffect.SaveMeta(_voter.Meta with { VotedEpoch = epoch, VotedFor = CandidateId.None, Outline = null }),
            new VoterEffect.SaveSnapshot(new QuorumSnapshot(_voter.Tail.End + 1, epoch, voters, wire.WrittenSpan.ToArray())),
        ];
    }

    private IEnumerable<MetadataEvent> Changes()
    {
        // The next controller records the voters again, and awaits the voters of its configuration.
        yield return new MetadataEvent.VotersRecorded(RecordedVoters.None);
        yield return new MetadataEvent.ProducerIdsAllocated(BrokerId.None, _state.NextProducerId + CounterJump);
        foreach (var broker in Image.Brokers.Values.Where(b => Lost.Contains(b.Id)))
            yield return new MetadataEvent.BrokerChanged(broker.Id, broker.Epoch, IsFenced: true, broker.IsStopping, broker.IsDraining);
        foreach (var topic in Image.Topics.Values)
            yield return new MetadataEvent.PartitionsChanged(topic.Id, [.. topic.Partitions.Select(Recovered)]);
    }

    /// <summary>Removes the lost brokers from the ISR. A lost broker returns with an empty disk. If it were still in sync or the last
    /// leader, it could lead, and the remaining replicas would truncate all their records.</summary>
    private PartitionImage Recovered(PartitionImage p)
    {
        var next = p with
        {
            LeaderEpoch = Jumped(p.LeaderEpoch),
            PartitionEpoch = p.PartitionEpoch + 1,
            Health = p.Health with { LastKnownElr = Remaining(p.Health.LastKnownElr), Positions = [] },
        };
        if (!p.Replicas.Any(Lost.Contains)) return next;
        var last = p.Leader.IsNone ? p.LastLeader : p.Leader;
        if (Remaining(p.Replicas).IsEmpty)
            return next with { Leader = BrokerId.None, LastLeader = last, Isr = [], Elr = [.. p.Isr.Union(p.Elr)] };
        var isr = Remaining(p.Isr);
        var elr = Remaining(p.Elr);
        ImmutableArray<BrokerId> best = Remaining([.. last.IsNone ? [] : new[] { last }, .. isr, .. elr, .. p.Replicas]);
        var isBehind = isr.IsEmpty && elr.IsEmpty;
        return next with
        {
            Health = isBehind ? next.Health.WithLoss(new(DataLossCause.UncleanElection, Offset.None, Offset.None)) : next.Health,
            Isr = isr,
            Elr = elr,
            Leader = isr.IsEmpty ? BrokerId.None : best.First(isr.Contains),
            LastLeader = isr.IsEmpty ? best[0] : BrokerId.None,
            UncleanEpoch = next.LeaderEpoch,
            LossEpoch = isBehind ? next.LeaderEpoch : next.LossEpoch,
        };
    }

    private static Epoch Jumped(Epoch epoch) => new(epoch.Value + EpochJump);

    private ImmutableArray<BrokerId> Remaining(ImmutableArray<BrokerId> brokers) => brokers.RemoveAll(Lost.Contains);

    private ImmutableArray<TopicPartition> Where(Func<PartitionImage, bool> isMeant) =>
    [
        .. Image.Topics.Values.OrderBy(t => t.Name, StringComparer.Ordinal)
            .SelectMany(t => t.Partitions.Where(isMeant).Select(p => new TopicPartition(t.Name, p.Index))),
    ];
}
