using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller.Quorum;

/// <summary>The controller's journal in memory: the snapshot and the entries since.</summary>
internal sealed class QuorumLog
{
    private readonly List<QuorumEntry> _entries = [];

    public QuorumSnapshot? Snapshot { get; private set; }

    /// <summary>The offset of the first entry; the snapshot has the earlier ones.</summary>
    public Offset Start => Snapshot?.End ?? Offset.Zero;

    public Offset End => Start + _entries.Count;

    public LogTail Tail => new(EpochBefore(End), End);

    /// <summary>The newest voters in the log, committed or not, or null if the log is empty.</summary>
    public VoterSet? Voters { get; private set; }

    public QuorumEntry this[Offset offset] => _entries[checked((int)(offset - Start))];

    /// <summary>The epoch of the entry before that offset, which may be the last one in the snapshot.</summary>
    public Epoch EpochBefore(Offset offset) =>
        offset > Start ? _entries[checked((int)(offset - Start)) - 1].Epoch
        : Snapshot is not null && offset == Start ? Snapshot.LastEpoch
        : Epoch.None;

    public void Append(QuorumEntry entry)
    {
        Invariant.Holds(entry.Epoch >= EpochBefore(End) && (entry.Voters is not null || Voters is not null));
        _entries.Add(entry);
        Voters = entry.Voters ?? Voters;
    }

    public void TruncateTo(Offset end)
    {
        Invariant.Holds(end >= Start && end <= End);
        _entries.RemoveRange(checked((int)(end - Start)), checked((int)(End - end)));
        Voters = VotersAt(end);
    }

    /// <summary>True if this log has the same entries that the snapshot replaces.</summary>
    public bool Contains(QuorumSnapshot snapshot) =>
        snapshot.End >= Start && snapshot.End <= End && EpochBefore(snapshot.End) == snapshot.LastEpoch;

    /// <summary>Replaces entries by a snapshot. Later entries stay only if they continue the snapshot.</summary>
    public void Install(QuorumSnapshot snapshot)
    {
        Invariant.Holds(snapshot.End > Start);
        if (Contains(snapshot)) _entries.RemoveRange(0, checked((int)(snapshot.End - Start)));
        else _entries.Clear();
        Snapshot = snapshot;
        Voters = VotersAt(End);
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
}
