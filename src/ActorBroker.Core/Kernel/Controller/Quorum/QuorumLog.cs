using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The controller's journal in memory: the snapshot and the entries since. Both can be corrupt.</summary>
internal sealed class QuorumLog
{
    private readonly List<QuorumEntry> _entries = [];

    /// <summary>The number of corrupt entries.</summary>
    private int _corrupt;

    public QuorumSnapshot? Snapshot { get; private set; }

    /// <summary>The offset of the first entry; the snapshot has the earlier ones.</summary>
    public Offset Start => Snapshot?.End ?? Offset.Zero;

    public Offset End => Start + _entries.Count;

    public LogTail Tail => new(EpochBefore(End), End);

    /// <summary>The newest voters in the log, committed or not, or null if no intact entry has any.</summary>
    public VoterSet? Voters { get; private set; }

    public bool IsIntact => _corrupt == 0 && Snapshot is not { IsCorrupt: true };

    public QuorumEntry this[Offset offset] => _entries[checked((int)(offset - Start))];

    /// <summary>The epoch of the entry before that offset, which may be the last one in the snapshot.</summary>
    public Epoch EpochBefore(Offset offset) =>
        offset > Start ? _entries[checked((int)(offset - Start)) - 1].Epoch
        : Snapshot is not null && offset == Start ? Snapshot.LastEpoch
        : Epoch.None;

    /// <summary>True if the entry at this offset has this epoch. It may be corrupt.</summary>
    public bool Has(Offset offset, Epoch epoch) => offset >= Start && offset < End && this[offset].Epoch == epoch;

    /// <summary>The first range of corrupt entries, or null.</summary>
    public (Offset From, Offset To)? FirstCorrupt()
    {
        if (_corrupt == 0) return null;
        var from = _entries.FindIndex(entry => entry.IsCorrupt);
        var to = _entries.FindIndex(from, entry => !entry.IsCorrupt);
        return (Start + from, to < 0 ? End : Start + to);
    }

    /// <returns>Null if the log is intact.</returns>
    public VoterDamage? Damage()
    {
        if (IsIntact) return null;
        var (from, to) = FirstCorrupt() ?? default;
        return new(Snapshot is { IsCorrupt: true } ? Start : Offset.Zero, from, to);
    }

    public void Append(QuorumEntry entry)
    {
        if (entry.IsCorrupt) _corrupt++;
        Invariant.Holds(entry.Epoch >= EpochBefore(End) && (entry.Voters is not null || Voters is not null || _corrupt > 0));
        _entries.Add(entry);
        Voters = entry.Voters ?? Voters;
    }

    public void Repair(Offset offset, QuorumEntry entry)
    {
        Invariant.Holds(this[offset].IsCorrupt && !entry.IsCorrupt && entry.Epoch == this[offset].Epoch);
        _entries[checked((int)(offset - Start))] = entry;
        _corrupt--;
        if (entry.Voters is not null) Voters = VotersAt(End);
    }

    public void TruncateTo(Offset end)
    {
        Invariant.Holds(end >= Start && end <= End);
        _entries.RemoveRange(checked((int)(end - Start)), checked((int)(End - end)));
        Recount();
    }

    /// <summary>True if this log has the same entries that the snapshot replaces.</summary>
    public bool Contains(QuorumSnapshot snapshot) =>
        snapshot.End >= Start && snapshot.End <= End && EpochBefore(snapshot.End) == snapshot.LastEpoch;

    /// <summary>True if a snapshot with this end would replace entries, or a corrupt snapshot.</summary>
    public bool Needs(Offset snapshotEnd) => snapshotEnd > Start || (snapshotEnd == Start && Snapshot is { IsCorrupt: true });

    /// <summary>Replaces entries by a snapshot. Later entries stay only if they continue the snapshot.</summary>
    public void Install(QuorumSnapshot snapshot)
    {
        Invariant.Holds(Needs(snapshot.End));
        if (Contains(snapshot)) _entries.RemoveRange(0, checked((int)(snapshot.End - Start)));
        else _entries.Clear();
        Snapshot = snapshot;
        Recount();
    }

    public VoterSet? VotersAt(Offset end)
    {
        for (var i = end; i > Start; i += -1)
            if (this[i + -1].Voters is { } voters) return voters;
        return Snapshot?.Voters;
    }

    /// <summary>Returns the entries from <paramref name="start"/> on, up to <paramref name="maxBytes"/>, but at least one if any
    /// exists.</summary>
    public ImmutableArray<QuorumEntry> From(Offset start, int maxBytes)
    {
        var from = checked((int)(start - Start));
        var to = from;
        for (long bytes = 0; to < _entries.Count; to++)
        {
            bytes += _entries[to].Events.Length;
            if (bytes > maxBytes && to > from) break;
        }
        return [.. _entries[from..to]];
    }

    public ImmutableArray<QuorumEntry> Between(Offset start, Offset end) =>
        [.. _entries[checked((int)(start - Start))..checked((int)(end - Start))]];

    /// <summary>The first offset of the epoch that the entry before <paramref name="offset"/> has.</summary>
    public Offset StartOfEpochBefore(Offset offset)
    {
        var epoch = EpochBefore(offset);
        while (offset > Start && EpochBefore(offset) == epoch) offset += -1;
        return offset;
    }

    private void Recount()
    {
        Voters = VotersAt(End);
        if (_corrupt > 0) _corrupt = _entries.Count(entry => entry.IsCorrupt);
    }
}
