using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Epochs;

/// <summary>The first offset of a leader epoch.</summary>
internal readonly record struct EpochStart(Epoch Epoch, Offset StartOffset);

/// <summary>The end offset of a leader epoch, for OffsetForLeaderEpoch.</summary>
internal readonly record struct EpochEnd(Epoch Epoch, Offset EndOffset)
{
    public static readonly EpochEnd Unknown = new(Epoch.None, Offset.None);
}

/// <summary>The immutable list of a log's leader epochs with their first offsets (KIP-101, KIP-279). A follower compares them with the
/// leader's to find the offset at which the logs diverge.</summary>
/// <remarks>Epochs and start offsets both strictly increase.</remarks>
internal sealed class LeaderEpochs
{
    public static readonly LeaderEpochs Empty = new([]);

    private LeaderEpochs(ImmutableArray<EpochStart> entries) => Entries = entries;

    public ImmutableArray<EpochStart> Entries { get; }

    public Epoch Latest => Entries.IsEmpty ? Epoch.None : Entries[^1].Epoch;

    /// <summary>Creates the epochs from the entries of a file.</summary>
    public static LeaderEpochs Of(IEnumerable<EpochStart> entries) =>
        entries.Aggregate(Empty, (all, entry) => all.Assign(entry.Epoch, entry.StartOffset));

    /// <summary>
    /// Adds an epoch. Entries with higher epochs or offsets contradict it, and are removed.
    /// </summary>
    public LeaderEpochs Assign(Epoch epoch, Offset startOffset)
    {
        if (epoch.IsNone || epoch == Latest) return this;
        var kept = Entries.Length;
        while (kept > 0 && (Entries[kept - 1].Epoch >= epoch || Entries[kept - 1].StartOffset >= startOffset)) kept--;
        return new(Entries[..kept].Add(new(epoch, startOffset)));
    }

    /// <summary>Adds the knowledge that a record of this epoch has this offset, which is before the log's end.</summary>
    public LeaderEpochs Including(EpochStart record) => At(record.StartOffset) == record.Epoch ? this : new(
    [
        .. Entries.Where(entry => entry.Epoch < record.Epoch && entry.StartOffset < record.StartOffset),
        record,
        .. Entries.Where(entry => entry.Epoch > record.Epoch && entry.StartOffset > record.StartOffset),
    ]);

    /// <summary>The end offset of an epoch, or of the largest epoch below it that has records.</summary>
    public EpochEnd EndOf(Epoch epoch, Offset logEndOffset)
    {
        if (epoch.IsNone || Entries.IsEmpty || epoch > Latest) return EpochEnd.Unknown;
        if (epoch == Latest) return new(epoch, logEndOffset);
        var higher = 0;
        while (Entries[higher].Epoch <= epoch) higher++;
        return new(higher == 0 ? epoch : Entries[higher - 1].Epoch, Entries[higher].StartOffset);
    }

    /// <summary>The epoch of the record at an offset.</summary>
    public Epoch At(Offset offset)
    {
        for (var i = Entries.Length - 1; i >= 0; i--)
            if (Entries[i].StartOffset <= offset) return Entries[i].Epoch;
        return Epoch.None;
    }

    /// <summary>Removes the epochs at and above a new log end.</summary>
    public LeaderEpochs TruncatedTo(Offset endOffset)
    {
        var kept = Entries.Length;
        while (kept > 0 && Entries[kept - 1].StartOffset >= endOffset) kept--;
        return kept == Entries.Length ? this : new(Entries[..kept]);
    }

    /// <summary>Keeps the epochs of a log's records. A drained log keeps that of its last record, by which elections compare it.</summary>
    public LeaderEpochs ForLog(Offset start, Offset end) => TruncatedBefore(Offset.Min(start, end + -1));

    /// <summary>Removes the epochs below a new log start, whose own epoch then starts there.</summary>
    public LeaderEpochs TruncatedBefore(Offset startOffset)
    {
        var dropped = 0;
        while (dropped < Entries.Length && Entries[dropped].StartOffset < startOffset) dropped++;
        if (dropped == 0) return this;
        var rest = Entries[dropped..];
        var startsThere = !rest.IsEmpty && rest[0].StartOffset == startOffset;
        return new(startsThere ? rest : rest.Insert(0, new(Entries[dropped - 1].Epoch, startOffset)));
    }
}
