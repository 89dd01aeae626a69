using System.Runtime.InteropServices;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>The state of each offset, as sorted ranges. Offsets outside of all ranges are untouched.</summary>
/// <remarks>The ranges are kept in chunks, so a change takes microseconds even if a queue has millions of them. Invariants: no chunk is
/// empty, no range is untouched, and no range continues its predecessor.</remarks>
internal sealed class RangeMap
{
    private const int MaxChunkLength = 256;

    private readonly List<List<StoredRange>> _chunks = [];

    /// <summary>The number of ranges.</summary>
    public int Count { get; private set; }

    /// <summary>Finds the range that contains the offset, or else the next one.</summary>
    public bool TryFindFrom(Offset offset, out StoredRange range)
    {
        var (chunk, index) = Locate(offset);
        range = chunk < _chunks.Count ? _chunks[chunk][index] : default;
        return chunk < _chunks.Count;
    }

    /// <summary>Finds the range that contains the offset.</summary>
    public bool TryFind(Offset offset, out StoredRange range) => TryFindFrom(offset, out range) && range.First <= offset;

    /// <summary>Enumerates the range that contains the offset and all later ones. The map must not change meanwhile.</summary>
    public IEnumerable<StoredRange> From(Offset offset)
    {
        var (chunk, index) = Locate(offset);
        for (; chunk < _chunks.Count; chunk++, index = 0)
            for (; index < _chunks[chunk].Count; index++) yield return _chunks[chunk][index];
    }

    /// <summary>Replaces the states of the range's offsets.</summary>
    public void Set(StoredRange range)
    {
        if (range.IsUntouched())
        {
            Remove(range.First, range.Last);
            return;
        }

        if (TryFind(range.First + -1, out var before) && range.HasStateOf(before)) range = range with { First = before.First };
        if (TryFind(range.Last + 1, out var after) && range.HasStateOf(after)) range = range with { Last = after.Last };
        Remove(range.First, range.Last);
        Insert(range);
    }

    public void RemoveBefore(Offset offset) => Remove(Offset.None, offset + -1);

    private void Remove(Offset first, Offset last)
    {
        while (Locate(first) is var (chunk, index) && chunk < _chunks.Count && _chunks[chunk][index].First <= last)
        {
            var ranges = _chunks[chunk];
            var range = ranges[index];
            if (range.First < first)
            {
                ranges[index] = range with { Last = first + -1 };
                if (range.Last > last) Insert(range with { First = last + 1 });
            }
            else if (range.Last > last) ranges[index] = range with { First = last + 1 };
            else
            {
                var covered = IndexOf(CollectionsMarshal.AsSpan(ranges), last + 1) - index;
                ranges.RemoveRange(index, covered);
                Count -= covered;
                Shrink(chunk);
            }
        }
    }

    private void Insert(StoredRange range)
    {
        if (_chunks.Count == 0) _chunks.Add([range]);
        else
        {
            var (chunk, index) = Locate(range.First);
            if (chunk == _chunks.Count) index = _chunks[--chunk].Count;
            _chunks[chunk].Insert(index, range);
            if (_chunks[chunk].Count == MaxChunkLength) Split(chunk);
        }

        Count++;
    }

    private void Split(int chunk)
    {
        const int Half = MaxChunkLength / 2;
        var ranges = _chunks[chunk];
        _chunks[chunk] = ranges.GetRange(0, Half);
        ranges.RemoveRange(0, Half);
        _chunks.Insert(chunk + 1, ranges);
    }

    /// <summary>Joins a small chunk with its predecessor, so that scattered ranges don't keep a large array each.</summary>
    private void Shrink(int chunk)
    {
        var ranges = _chunks[chunk];
        var joins = chunk > 0 && _chunks[chunk - 1].Count + ranges.Count <= MaxChunkLength / 2;
        if (joins) _chunks[chunk - 1].AddRange(ranges);
        if (joins || ranges.Count == 0) _chunks.RemoveAt(chunk);
    }

    /// <summary>Finds the first range that ends at or after the offset. Without one, the chunk is the number of chunks.</summary>
    private (int Chunk, int Index) Locate(Offset offset)
    {
        var low = 0;
        var high = _chunks.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_chunks[middle][^1].Last >= offset) high = middle;
            else low = middle + 1;
        }

        return (low, low < _chunks.Count ? IndexOf(CollectionsMarshal.AsSpan(_chunks[low]), offset) : 0);
    }

    private static int IndexOf(ReadOnlySpan<StoredRange> ranges, Offset offset)
    {
        var low = 0;
        var high = ranges.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (ranges[middle].Last >= offset) high = middle;
            else low = middle + 1;
        }

        return low;
    }
}
