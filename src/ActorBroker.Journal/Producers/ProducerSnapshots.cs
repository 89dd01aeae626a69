using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Producers;

/// <summary>
/// The <c>.snapshot</c> files of a partition. They need no flush: each has a CRC, and a damaged one is ignored.
/// </summary>
internal sealed class ProducerSnapshots
{
    private readonly ILogFileSystem _files;
    private readonly string _directory;
    private readonly SortedSet<long> _offsets;

    public ProducerSnapshots(ILogFileSystem files, string directory, IEnumerable<Offset> found)
    {
        _files = files;
        _directory = directory;
        _offsets = [.. found.Select(offset => offset.Value)];
    }

    /// <summary>The last offsets of the oldest and the newest of the <see cref="RecentBatches"/> of each producer that was active when the
    /// segment at an offset was started, for any thread.</summary>
    /// <returns>Null if there is no valid snapshot.</returns>
    public static Dictionary<long, (Offset Oldest, Offset Newest)>? RecentBatchesAt(ILogFileSystem files, string directory, Offset offset)
    {
        var path = Path.Combine(directory, SegmentName.Of(offset, SegmentName.ProducerSnapshot));
        if (!files.FileExists(path)) return null;
        if (!ProducerSnapshot.TryRead(WholeFile.ReadUnlessCorrupt(files, path), out var entries)) return null;
        return entries.GroupBy(entry => entry.ProducerId)
            .ToDictionary(batches => batches.Key, batches => (batches.First().LastOffset, batches.Last().LastOffset));
    }

    public Offset Latest => _offsets.Count > 0 ? new(_offsets.Max) : Offset.None;

    public void Write(Offset offset, IReadOnlyList<ProducerSnapshotEntry> producers)
    {
        WholeFile.Write(_files, PathOf(offset.Value), ProducerSnapshot.Write(producers), durable: false);
        _offsets.Add(offset.Value);
    }

    /// <summary>Loads the newest valid snapshot at or below the offset, and removes damaged ones.</summary>
    /// <returns>The offset from which on the snapshot has no batches.</returns>
    public Offset LoadNewest(Offset atOrBelow, ProducerStates into)
    {
        foreach (var offset in _offsets.Reverse().ToArray())
        {
            if (offset > atOrBelow.Value) continue;
            var path = PathOf(offset);
            if (_files.FileExists(path) && ProducerSnapshot.TryRead(WholeFile.ReadUnlessCorrupt(_files, path), out var entries))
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
        _files.DeleteFile(PathOf(offset));
        _offsets.Remove(offset);
    }

    private string PathOf(long offset) => Path.Combine(_directory, SegmentName.Of(new(offset), SegmentName.ProducerSnapshot));
}
