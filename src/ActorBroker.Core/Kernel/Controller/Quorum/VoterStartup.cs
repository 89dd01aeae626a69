using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>All that a voter finds on its disk when it starts.</summary>
/// <param name="Meta">Null if no copy is intact.</param>
/// <param name="Snapshot">Null if there is none, or no copy is intact.</param>
/// <param name="Entries">All entries from <paramref name="LogStart"/> on, including the <see cref="QuorumEntry.Corrupt"/> ones.</param>
internal sealed record StoredVoter(VoterMeta? Meta, QuorumSnapshot? Snapshot, Offset LogStart, ImmutableArray<QuorumEntry> Entries)
{
    /// <summary>The highest <see cref="VoterEffect.Write.Committed"/> among the entries.</summary>
    public Offset Committed { get; init; }

    /// <summary>If the log has lost flushed entries at its end, the offset after them, or none if it is unknown. Otherwise null.</summary>
    public Offset? LostEnd { get; init; }

    /// <inheritdoc cref="LostEntries.IsExact"/>
    public bool IsLostEndExact { get; init; }

    public Offset LogEnd => LogStart + Entries.Length;
}

/// <summary>Decides with which log and which state a voter starts again.</summary>
/// <remarks>
/// <list type="table">
/// <listheader><term>what is corrupt or missing</term><description>outcome</description></listheader>
/// <item><term>entries</term><description>they keep their offsets and epochs, and the voter votes</description></item>
/// <item><term>the snapshot</term><description>it keeps its outline, and the voter votes</description></item>
/// <item><term>the end of the log</term><description>the voter votes only for logs that are at least as new as
/// <see cref="VoterMeta.LostTail"/></description></item>
/// <item><term>the whole log with the record of its end; or the state</term><description>the voter keeps its log for the others to
/// copy, but counts as a new disk</description></item>
/// <item><term>the state, and also the snapshot or all entries with voters</term><description>the log is of no use</description></item>
/// </list>
/// </remarks>
internal sealed class VoterStartup
{
    private readonly StoredVoter _stored;

    /// <param name="newDisk">Draws an id that no other disk ever has.</param>
    /// <exception cref="InvalidDataException">The log is of no use.</exception>
    public VoterStartup(BrokerId self, StoredVoter stored, Func<UInt128> newDisk)
    {
        _stored = stored;
        RestoreSnapshot();
        RestoreEntries();
        Meta = stored.Meta is { } meta && !IsOlderThanLog(meta) ? WithLostTail(meta, newDisk) : WithoutVotes(self, newDisk);
    }

    public QuorumLog Log { get; } = new();

    public VoterMeta Meta { get; }

    /// <summary>Removes the stored entries that the snapshot replaces, or is null if there are none.</summary>
    public VoterEffect? Cleanup { get; private set; }

    /// <summary>Why the voter counts as a new disk, or null if it keeps its id.</summary>
    public string? Forgotten { get; private set; }

    private void RestoreSnapshot()
    {
        var outlined = _stored.Meta?.Outline?.Snapshot;
        var snapshot = _stored.Snapshot is { } found && !(outlined?.End > found.End) ? found : outlined;
        if (snapshot is not null) Log.Install(snapshot);
        if (_stored.LogStart > Log.Start)
            throw new InvalidDataException($"The snapshot of the entries before offset {_stored.LogStart} is corrupt or missing.");
    }

    /// <summary>Restores the entries that continue the snapshot. Others are left over from a crash after a snapshot was stored, and before
    /// the entries that it replaces were dropped.</summary>
    private void RestoreEntries()
    {
        var entries = _stored.Entries;
        var covered = checked((int)(Log.Start - _stored.LogStart));
        var continues = covered == 0 || (_stored.LogEnd >= Log.Start && entries[covered - 1].Epoch == Log.Tail.LastEpoch);
        if (covered > 0) Cleanup = continues ? new VoterEffect.DropBefore(Log.Start) : new VoterEffect.Reset(Log.Start);
        if (!continues) return;
        foreach (var entry in entries[covered..])
        {
            if (!MayFollow(entry)) throw new InvalidDataException($"The epoch of the entry before offset {Log.End} is unknown.");
            Log.Append(entry);
        }
    }

    /// <summary>An earlier release did not record the epochs of its entries, so those of corrupt entries can be wrong. Each epoch starts
    /// with an entry that has voters.</summary>
    private bool MayFollow(QuorumEntry entry)
    {
        var followsCorrupt = Log.End > Log.Start && Log[Log.End + -1].IsCorrupt;
        return followsCorrupt && !entry.IsCorrupt && entry.Voters is null
            ? entry.Epoch == Log.Tail.LastEpoch
            : entry.Epoch >= Log.Tail.LastEpoch;
    }

    /// <summary>A voter stores its vote before it accepts entries or a snapshot of that epoch. A state that has replaced a lost one has no
    /// such vote, but an outline.</summary>
    private bool IsOlderThanLog(VoterMeta meta) => meta.VotedEpoch < Log.Tail.LastEpoch && !(meta.Outline?.LastEpoch >= Log.Tail.LastEpoch);

    private VoterMeta WithLostTail(VoterMeta meta, Func<UInt128> newDisk)
    {
        if (_stored.LostEnd is { IsNone: false } end)
        {
            var lost = new LostEntries(new(meta.Outline?.LastEpoch ?? meta.VotedEpoch, end), _stored.IsLostEndExact);
            return meta with { LostTail = lost.And(meta.LostTail) };
        }
        var hadEntries = meta.Outline is { LastEpoch.IsNone: false } || (meta is { Outline: null, LostTail: null, IsConfirmed: true });
        var isOlder = meta.Outline?.LastEpoch > Log.Tail.LastEpoch || (hadEntries && _stored.LogEnd == Offset.Zero);
        if (!isOlder && _stored.LostEnd is null) return meta;
        Forgotten = $"its log has lost an unknown number of entries from offset {Log.End} on";
        return meta with { Disk = newDisk(), IsConfirmed = false };
    }

    private VoterMeta WithoutVotes(BrokerId self, Func<UInt128> newDisk)
    {
        var voters = Log.Voters ?? throw new InvalidDataException("The voter's state is corrupt or missing, and so is its log.");
        var epoch = Log.Tail.LastEpoch;
        // Nobody else can have been elected with the votes of an only voter.
        var isLogComplete = Log.IsIntact && _stored.LostEnd is null && _stored.LogEnd >= Log.Start;
        if (isLogComplete && voters.Disks.Count == 1 && voters.Disks.TryGetValue(self, out var own))
            return new(own.Disk, epoch, CandidateId.None, IsConfirmed: true);
        Forgotten = "its record of votes is corrupt, missing or older than its log";
        // The leader that wrote the last entry may still lead, and earlier leaders must not change the log.
        return VoterMeta.New(newDisk()) with { VotedEpoch = new(epoch.Value - 1) };
    }
}
