using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The disk that a voter votes with.</summary>
/// <param name="Disk">The id that the voter chose when the disk was empty.</param>
/// <param name="IsFounding">True if the broker became a voter with this disk, so it has lost no votes or entries. A disk that replaced a
/// lost disk may lack some until it is confirmed.</param>
/// <param name="Address">The address, or null until the voters first change; until then the configuration has the address.</param>
internal readonly record struct VoterDisk(UInt128 Disk, bool IsFounding, VoterAddress? Address = null)
{
    /// <summary>The bits of the stored flags byte.</summary>
    private const int Founding = 1, HasAddress = 2;

    internal static VoterDisk Read(ref WireReader wire)
    {
        var disk = wire.UInt128();
        var flags = wire.Int8();
        return new(disk, (flags & Founding) != 0, (flags & HasAddress) != 0 ? VoterAddress.Read(ref wire) : null);
    }

    internal void Write(WireWriter wire)
    {
        wire.UInt128(Disk);
        wire.Int8((sbyte)((IsFounding ? Founding : 0) | (Address is null ? 0 : HasAddress)));
        Address?.Write(wire);
    }
}

/// <summary>
/// The voters and their disks, as recorded in the journal itself. A voter set takes effect as soon as its entry is appended, even before it
/// is committed.
/// </summary>
/// <remarks>
/// <para>
/// Why disks: a voter that lost its disk has forgotten the entries that it acknowledged and its votes. If it went on voting, it could
/// complete a majority that elects a candidate without a committed entry, or accept an entry of an epoch that it has refused. So its new
/// disk does not count, neither in elections nor for commits, until an entry that records the disk is committed by a majority of all
/// voters without this one, and the voter knows that (<see cref="VoterMeta.IsConfirmed"/>).
/// </para>
/// <para>
/// Why that is safe: that majority, all of which hold the entry, shares another voter with every majority that elected or will elect a
/// candidate. Hence no candidate of a higher epoch was elected with the lost disk before (the shared voter would have refused the
/// entry), and each one elected later copies a log with the entry, and ignores the votes of the lost disk. All entries that are committed
/// by then lie before this entry, and a confirmed disk holds all of these.
/// </para>
/// <para>
/// What it costs: while one of three voters is lost, both others are needed; two lost disks of three stop the journal for good,
/// instead of losing entries silently, until an operator recovers it (<see cref="JournalRecovery"/>).
/// </para>
/// <para>
/// A disk that was put back to an older state (a restored backup) has forgotten votes and entries too. A leader that finds acknowledged
/// entries missing notifies the voter, whose disk then gets a new id and is treated as any new disk. A leader that was elected after the
/// disk last acknowledged entries can't distinguish it from a voter that was only down, so a restore should omit the journal.
/// </para>
/// <para>
/// A leader adds or removes one voter at a time, and only when the set before and an entry of its own epoch are committed. So each
/// majority of a set shares a voter with each majority of the next set.
/// </para>
/// </remarks>
/// <param name="journal">Identifies the journal. A disk with another journal neither counts nor is written to.</param>
/// <param name="disks">The disk of each voter.</param>
internal sealed class VoterSet(UInt128 journal, ImmutableSortedDictionary<BrokerId, VoterDisk> disks)
{
    public UInt128 Journal { get; } = journal;

    public ImmutableSortedDictionary<BrokerId, VoterDisk> Disks { get; } = disks;

    public int Majority => (Disks.Count / 2) + 1;

    public bool Contains(BrokerId id, UInt128 disk) => Disks.TryGetValue(id, out var known) && known.Disk == disk;

    public bool IsSameAs(VoterSet other) => other == this || (Journal == other.Journal && Disks.SequenceEqual(other.Disks));

    /// <summary>True if the votes and acknowledgements of this disk count towards a majority.</summary>
    /// <param name="isConfirmed">The value of this flag in the voter's answer.</param>
    public bool Counts(BrokerId id, UInt128 disk, bool isConfirmed) =>
        Disks.TryGetValue(id, out var known) && known.Disk == disk && (known.IsFounding || isConfirmed);

    /// <summary>The voters that begin a journal. The journal gets the id of the first disk, which is in no other journal.</summary>
    public static VoterSet Founding(IEnumerable<KeyValuePair<BrokerId, UInt128>> voters)
    {
        var disks = voters.ToImmutableSortedDictionary(v => v.Key, v => new VoterDisk(v.Value, IsFounding: true));
        return new(disks[disks.Keys.First()].Disk, disks);
    }

    /// <summary>The voters with their addresses.</summary>
    /// <param name="known">The addresses for voters whose address this set lacks. The first address of a broker applies.</param>
    public ImmutableArray<VoterAddress> Addresses(ImmutableArray<VoterAddress> known) =>
        [.. Disks.Select(v => v.Value.Address ?? known.FirstOrDefault(k => k.Id == v.Key) ?? VoterAddress.Unknown(v.Key))];

    /// <summary>The same voters, one of them with another disk.</summary>
    public VoterSet With(BrokerId id, UInt128 disk) => new(Journal, Disks.SetItem(id, Disks[id] with { Disk = disk, IsFounding = false }));

    /// <summary>The same voters, with those of these addresses that are known.</summary>
    public VoterSet With(ImmutableArray<VoterAddress> addresses) => new(
        Journal, Disks.SetItems(addresses.Where(a => a.IsKnown).Select(a => KeyValuePair.Create(a.Id, Disks[a.Id] with { Address = a }))));

    public VoterSet Add(VoterAddress voter, UInt128 disk) =>
        new(Journal, Disks.Add(voter.Id, new VoterDisk(disk, IsFounding: true, voter)));

    public VoterSet Remove(BrokerId id) => new(Journal, Disks.Remove(id));
}
