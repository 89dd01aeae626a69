using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>Where a replica's log ends while its partition has no leader. The controller compares these positions (KIP-966).</summary>
/// <param name="End">The log end offset.</param>
/// <param name="HighWatermark">The records below it are committed. It may be lower than the true high watermark.</param>
/// <param name="Epochs">The log's last leader epochs, at most <see cref="MaxEpochs"/>, oldest first.</param>
internal sealed record LogPosition(BrokerId Replica, Offset End, Offset HighWatermark, ImmutableArray<EpochBoundary> Epochs)
{
    public const int MaxEpochs = 4;

    /// <summary>The epoch of the last record, or none if the log does not know it.</summary>
    public Epoch LastEpoch => EpochAt(End + -1);

    /// <summary>True if all records were committed and deleted, and the log does not know their epochs.</summary>
    public bool IsDrained => LastEpoch.IsNone && HighWatermark == End;

    /// <returns>None if the offset is before the known epochs.</returns>
    public Epoch EpochAt(Offset offset) => Epochs.LastOrDefault(each => each.Start <= offset, new(Epoch.None, Offset.None)).Epoch;

    /// <summary>Returns whether this log has the records that <paramref name="other"/> has below <paramref name="end"/>.</summary>
    /// <remarks>A copy of a compacted log may show a lower epoch than the true one, because it never received the first records of an
    /// epoch. So only a higher epoch at the same offset proves that the logs diverge.</remarks>
    public bool Contains(LogPosition other, Offset end)
    {
        if (End < end) return false;
        var epoch = other.EpochAt(end + -1);
        return epoch.IsNone || Epochs.IsEmpty || (LastEpoch >= epoch && EpochAt(end + -1) <= epoch);
    }

    public bool Equals(LogPosition? other) =>
        other is not null
        && (Replica, End, HighWatermark) == (other.Replica, other.End, other.HighWatermark)
        && Epochs.SequenceEqual(other.Epochs);

    public override int GetHashCode() => HashCode.Combine(Replica, End, HighWatermark);

    public override string ToString() => $"{Replica}: epoch {LastEpoch}, end {End}, high watermark {HighWatermark}";
}

/// <summary>The first offset of a leader epoch in one log.</summary>
internal readonly record struct EpochBoundary(Epoch Epoch, Offset Start);
