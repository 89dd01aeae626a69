using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>Compares one replica of a promoted partition with its source. Each check returns the difference, or null.</summary>
/// <param name="start">The records below this offset may have been deleted.</param>
/// <param name="isCompacted">Each cluster compacts on its own schedule, so only the tables must be equal.</param>
internal sealed class PromotedLog(CommittedLog copy, CommittedLog source, Offset start, bool isCompacted)
{
    /// <summary>The committed records that were written after the promotion.</summary>
    public IEnumerable<CommittedLog.Entry> Later => copy.Entries.Where(entry => entry.Offset >= source.End);

    /// <summary>True if transactions that began after the promotion may still be open.</summary>
    public bool MayHaveWriters { get; init; }

    /// <summary>True if the source's compaction may have replaced copied records with ones that were never copied.</summary>
    public bool SourceHasGoneOn { get; init; }

    /// <summary>Returns the offset at which a promotion's own batches begin, or null if the copy has no producer reset.</summary>
    public static Offset? CopiedEnd(CommittedLog copy, CommittedLog source)
    {
        var index = copy.Stored.FindLastIndex(batch => batch.Header.ResetsProducers);
        if (index < 0) return null;
        var original = source.Stored.Select(batch => batch.Header with { LeaderEpoch = Epoch.None }).ToHashSet();
        while (index > 0 && copy.Stored[index - 1] is (var header, ControlRecordType.Abort)
            && !original.Contains(header with { LeaderEpoch = Epoch.None }))
            index--;
        return copy.Stored[index].Header.BaseOffset;
    }

    public string? Difference() => (isCompacted ? null : BatchDifference()) ?? RecordDifference() ?? SealDifference();

    public static string? FirstDifference<T>(List<T> expected, List<T> found)
    {
        var same = expected.Zip(found).TakeWhile(pair => Equals(pair.First, pair.Second)).Count();
        return same == expected.Count && same == found.Count
            ? null
            : $"expected [{string.Join(',', expected.Skip(same).Take(1))}], but found [{string.Join(',', found.Skip(same).Take(1))}]";
    }

    /// <summary>A header includes the checksum of its records, which <see cref="CommittedLog"/> has verified.</summary>
    private string? BatchDifference()
    {
        return FirstDifference(BatchesOf(source), BatchesOf(copy));

        List<RecordBatchHeader> BatchesOf(CommittedLog log) =>
        [
            .. from batch in log.Stored
               where batch.Header.RecordCount > 0 && batch.Header.LastOffset >= start && batch.Header.BaseOffset < source.End
               select batch.Header with { LeaderEpoch = Epoch.None },
        ];
    }

    private string? RecordDifference()
    {
        var expected = RecordsOf(source);
        var found = RecordsOf(copy);
        if (isCompacted && SourceHasGoneOn) found.RemoveAll(entry => !source.Entries.Any(kept => kept.Key == entry.Key));
        return FirstDifference(expected, found);

        List<CommittedLog.Entry> RecordsOf(CommittedLog log)
        {
            var records = log.Entries.Where(entry => entry.Offset >= start && entry.Offset < source.End);
            var live = isCompacted
                ? records.GroupBy(entry => entry.Key).Select(versions => versions.MaxBy(entry => entry.Offset.Value)!)
                    .Where(entry => entry.Value is not null)
                : records;
            return [.. live.OrderBy(entry => entry.Offset.Value).Select(entry => entry with { Epoch = Epoch.None })];
        }
    }

    /// <summary>The source's batches must be followed by an abort marker for each open transaction, and by one producer reset.</summary>
    private string? SealDifference()
    {
        var open = source.OpenTransactions.ToList();
        var resetAt = source.End + open.Count;
        var later = copy.Stored.FindAll(batch => batch.Header.BaseOffset >= source.End);
        var resets = later.Where(batch => batch.Header.ResetsProducers).Select(batch => batch.Header.BaseOffset).ToList();
        // A backup may end with the reset of an earlier promotion, which needs no second one.
        if (resets.Count == 0 && open.Count == 0 && copy.Stored.Exists(EndsWithReset)) return null;
        if (resets is not [var only] || only != resetAt)
            return $"expected one producer reset at offset {resetAt}, but found [{string.Join(',', resets)}]";
        if (MayHaveWriters ? copy.Undecided.Any(entry => entry.Offset < resetAt) : copy.OpenTransactions.Any())
            return $"the transactions of [{string.Join(',', copy.OpenTransactions)}] are still open";

        var markers = later.FindAll(batch => batch.Header.BaseOffset < resetAt && batch.Header.RecordCount > 0);
        if (markers.Exists(batch => batch.Marker is not ControlRecordType.Abort)) return "the reset follows a batch that aborts nothing";
        var aborted = markers.Select(batch => batch.Header.ProducerId).Order().ToList();
        // Compaction removes a marker some time after the records of its transaction.
        return FirstDifference(isCompacted ? open.FindAll(aborted.Contains) : open, aborted);

        bool EndsWithReset((RecordBatchHeader Header, ControlRecordType? Marker) batch) =>
            batch.Header.ResetsProducers && batch.Header.NextOffset == source.End;
    }
}
