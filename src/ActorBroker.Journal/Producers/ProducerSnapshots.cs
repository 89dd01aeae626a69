using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Producers;

/// <summary>The <see cref="ProducerSnapshot"/> files of a log: one at the start of each segment, and one from the last stop.</summary>
internal sealed class ProducerSnapshots(LogPlace place, IEnumerable<Offset> found)
{
    private readonly SortedSet<long> _offsets = [.. found.Select(offset => offset.Value)];

    public Offset Latest => _offsets.Count > 0 ? new(_offsets.Max) : Offset.None;

    /// <summary>The last offsets of the oldest and the newest of the <see cref="RecentBatches"/> of each producer that was active when the
    /// segment at an offset was started, for any thread.</summary>
    /// <returns>Null if there is no valid snapshot.</returns>
    public static Dictionary<long, (Offset Oldest, Offset Newest)>? RecentBatchesAt(LogPlace place, Offset offset) =>
        ProducerSnapshot.Read(place, offset)?.GroupBy(entry => entry.ProducerId)
            .ToDictionary(batches => batches.Key, batches => (batches.First().LastOffset, batches.Last().LastOffset));

    public void Write(Offset offset, IReadOnlyList<ProducerSnapshotEntry> producers)
    {
        ProducerSnapshot.Write(place, offset, producers);
        _offsets.Add(offset.Value);
    }

    /// <summary>Makes the snapshot at an offset durable, if there is a valid one.</summary>
    public void Persist(Offset offset)
    {
        if (ProducerSnapshot.Read(place, offset) is { } entries) ProducerSnapshot.Write(place, offset, entries, durable: true);
    }

    /// <summary>Loads the newest valid snapshot at or below the offset, and removes damaged ones.</summary>
    /// <returns>The offset from which on the snapshot has no batches.</returns>
    public Offset LoadNewest(Offset atOrBelow, ProducerStates into)
    {
        foreach (var offset in _offsets.Reverse().Where(each => each <= atOrBelow.Value).ToArray())
        {
            if (ProducerSnapshot.Read(place, new(offset)) is { } entries)
            {
                into.Load(entries);
                return new(offset);
            }
            Delete(offset);
        }
        into.Clear();
        return Offset.Zero;
    }

    public void DeleteAbove(Offset offset) => DeleteWhere(each => each > offset.Value);

    public void DeleteBelow(Offset offset) => DeleteWhere(each => each < offset.Value);

    /// <summary>Removes all but the newest one and those at the start of a segment.</summary>
    public void DeleteStrays(IReadOnlyCollection<LogSegment> segments)
    {
        var bases = segments.Select(segment => segment.BaseOffset.Value).ToHashSet();
        DeleteWhere(each => !bases.Contains(each) && each != _offsets.Max);
    }

    private void DeleteWhere(Predicate<long> condition)
    {
        foreach (var offset in _offsets.Where(each => condition(each)).ToArray()) Delete(offset);
    }

    private void Delete(long offset)
    {
        place.Files.DeleteFile(ProducerSnapshot.PathOf(place, new(offset)));
        _offsets.Remove(offset);
    }
}
