using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Mirroring;

/// <summary>How the last batch of a copy relates to its source.</summary>
internal enum TailMatch
{
    Same,
    Different,

    /// <summary>Compaction, retention or an accepted loss has removed the evidence.</summary>
    Unknown,
}

/// <summary>Checks that a source still continues its copy. Comparing batches needs no stored state, and unlike comparing leader epochs, it
/// also detects a source that was restored from a backup.</summary>
internal static class LogTails
{
    /// <param name="last">The last batch of the copy.</param>
    /// <param name="source">The source's first batch at or after the last offset of <paramref name="last"/>, which must be within the
    /// source's log.</param>
    public static TailMatch Compare(in RecordBatchHeader last, in RecordBatchHeader source, bool isCompacted)
    {
        if (ReplacesLoss(last) || ReplacesLoss(source)) return TailMatch.Unknown;
        var hasSameOffsets = last.BaseOffset == source.BaseOffset && last.LastOffsetDelta == source.LastOffsetDelta;
        if (last.RecordCount == 0 || source.RecordCount == 0)
            return hasSameOffsets && last.ResetsProducers && source.ResetsProducers ? TailMatch.Same
                : last.RecordCount == 0 || isCompacted ? TailMatch.Unknown
                : TailMatch.Different;
        if (source.BaseOffset > last.LastOffset) return isCompacted ? TailMatch.Unknown : TailMatch.Different;
        if (!hasSameOffsets) return TailMatch.Different;
        if (last.Crc == source.Crc) return TailMatch.Same;
        return (IsRewritten(last) || IsRewritten(source)) && last.ProducerId == source.ProducerId ? TailMatch.Unknown : TailMatch.Different;
    }

    /// <summary>Returns whether compaction has changed the batch.</summary>
    public static bool IsRewritten(in RecordBatchHeader batch) =>
        batch.RecordCount <= batch.LastOffsetDelta || batch.Attributes.HasDeleteHorizon;

    /// <summary>A marker that a replica has written in place of lost offsets has no timestamp.</summary>
    private static bool ReplacesLoss(in RecordBatchHeader batch) => batch is { Attributes.IsControl: true, MaxTimestampMs: -1 };
}
