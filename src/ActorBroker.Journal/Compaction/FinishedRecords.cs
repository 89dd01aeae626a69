using System.Collections.Immutable;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Compaction;

/// <summary>Within these offsets, the records whose priority level is at least <paramref name="Level"/> are finished.</summary>
internal readonly record struct FinishedRange(OffsetRange Offsets, byte Level);

/// <summary>Returns the priority level of a record.</summary>
internal delegate byte RecordLevel(in RecordView record);

/// <summary>The records of a queue's log that no consumer needs any more, so that compaction may remove them. Immutable.</summary>
/// <param name="start">All records before this offset are finished.</param>
/// <param name="ranges">The finished ranges after <paramref name="start"/>, in ascending order and without overlaps.</param>
/// <param name="epoch">The offsets refer to the log of this leader epoch. If the log has lost its end since, records of later epochs have
/// reused them, and those are not finished.</param>
internal sealed class FinishedRecords(Offset start, ImmutableArray<FinishedRange> ranges, Epoch epoch, RecordLevel levelOf)
{
    /// <summary>The offsets from the first unfinished record to the end of the last range. Retention can't delete them.</summary>
    public OffsetRange Pinned => new(start, ranges.IsEmpty ? start : ranges[^1].Offsets.To);

    /// <param name="batchEpoch">The leader epoch of the record's batch.</param>
    public bool Contains(in RecordView record, Epoch batchEpoch)
    {
        if (batchEpoch > epoch) return false;
        if (record.Offset < start) return true;
        return From(record.Offset) is [var range, ..] && range.Offsets.Contains(record.Offset)
            && (range.Level == 0 || levelOf(record) >= range.Level);
    }

    /// <summary>Counts the pinned offsets that are finished at all levels.</summary>
    public long CountIn(OffsetRange offsets) => Sum(offsets, static level => level == 0 ? 1 : 0);

    /// <summary>Returns a number that grows when more of these offsets, or lower levels within them, are finished.</summary>
    public long ProgressIn(OffsetRange offsets)
    {
        const int Levels = byte.MaxValue + 1;
        return (offsets.Intersect(new(Offset.Zero, start)).Count * Levels) + Sum(offsets, static level => Levels - level);
    }

    private long Sum(OffsetRange offsets, Func<byte, int> weightOf)
    {
        var sum = 0L;
        foreach (var range in From(offsets.From))
        {
            if (range.Offsets.From >= offsets.To) break;
            sum += range.Offsets.Intersect(offsets).Count * weightOf(range.Level);
        }

        return sum;
    }

    /// <summary>Returns the ranges that end after the offset.</summary>
    private ReadOnlySpan<FinishedRange> From(Offset offset)
    {
        var low = 0;
        var high = ranges.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ranges[middle].Offsets.To > offset) high = middle;
            else low = middle + 1;
        }

        return ranges.AsSpan()[low..];
    }
}
