using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Keys;

/// <summary>Searches the key indexes of a log for one key. It ignores the records before <paramref name="start"/>, and those from
/// <paramref name="end"/> on.</summary>
internal sealed class KeySearch(SegmentList segments, UInt128 key, Offset start, Offset end)
{
    /// <summary>The key's sequence numbers, from the log's end back to a record whose number is at most <paramref name="sequence"/>.
    /// Earlier runs do not matter for later records, because sequence numbers ascend, and a marker follows what it deletes.</summary>
    /// <param name="firstSegment">The index of the oldest segment that the search has reached.</param>
    public KeyState StateDownTo(long sequence, out int firstSegment)
    {
        var state = default(KeyState);
        for (firstSegment = segments.Count - 1; ; firstSegment--)
        {
            var segment = segments.All[firstSegment];
            var goesOn = Search(segment, runs =>
            {
                for (var run = runs.Count - 1; run >= 0; run--)
                {
                    if (Within(segment, runs.At(run), start, end) is not { Count: > 0 } entries) continue;
                    var found = entries.At(entries.Count - 1).State;
                    state = state.With(found);
                    if (found.Sequence > 0 && found.Sequence <= Math.Max(sequence, state.DeletedTo)) return false;
                }
                return true;
            });
            if (!goesOn || firstSegment == 0) return state;
        }
    }

    /// <summary>The first entries of a segment from an offset on, without those before a sequence number.</summary>
    public List<KeyEntry> First(LogSegment segment, Offset from, long sequence, int count) =>
        Search(segment, runs =>
        {
            var found = new List<KeyEntry>();
            for (var run = 0; run < runs.Count && found.Count < count; run++)
            {
                var entries = Within(segment, runs.At(run), Offset.Max(from, start), end);
                for (var i = entries.First(entry => entry.State.Sequence >= sequence); i < entries.Count && found.Count < count; i++)
                    found.Add(entries.At(i));
            }
            return found;
        });

    /// <summary>The last entry of a segment before an offset.</summary>
    public KeyEntry? Last(LogSegment segment, Offset before) => Search(segment, runs =>
    {
        for (var run = runs.Count - 1; run >= 0; run--)
            if (Within(segment, runs.At(run), start, before) is { Count: > 0 } entries) return entries.At(entries.Count - 1);
        return default(KeyEntry?);
    });

    /// <summary>Fails if records next to the segment are missing, because they may have the key.</summary>
    private T Search<T>(LogSegment segment, Func<(int Count, Func<int, KeyEntries> At), T> search)
    {
        var found = segment.Keys.Search(key, segment == segments.Active, search);
        var index = segments.IndexOf(segment.BaseOffset);
        if (index == 0) ThrowIfMissing(segment, start, segment.BaseOffset);
        if (segment == segments.Active) return found;
        var reached = segment.SizeBytes > 0 ? segment.Keys.Reached + 1 : segment.BaseOffset;
        var next = segments.All[index + 1].BaseOffset;
        // Even a compacted segment ends where the next one starts, unless the gap is too large for an index.
        if (next - segment.BaseOffset <= int.MaxValue) ThrowIfMissing(segment, Offset.Max(reached, start), next);
        return found;
    }

    private static void ThrowIfMissing(LogSegment segment, Offset from, Offset to)
    {
        if (from < to)
            throw new LogStorageException(
                LogStorageFailure.Corrupt, segment.Path, $"Offsets {from} to {to + -1} are missing before or after {segment.Path}.");
    }

    private static KeyEntries Within(LogSegment segment, KeyEntries entries, Offset from, Offset to)
    {
        if (entries.Count == 0) return entries;
        var low = from - segment.BaseOffset;
        var high = to - segment.BaseOffset;
        return entries.Slice(
            low <= 0 ? 0 : entries.First(entry => entry.OffsetDelta >= low),
            entries.At(entries.Count - 1).OffsetDelta < high ? entries.Count : entries.First(entry => entry.OffsetDelta >= high));
    }
}
