using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>
/// Tracks the records of one partition that the application has received and may complete in any order. The offset to commit is the lowest
/// incomplete offset, so a crash can cause redelivery but not data loss.
/// </summary>
/// <remarks>The class is not thread-safe. It needs 8 bytes for each record from the lowest unfinished record on, so the caller limits how
/// many records it receives ahead. No call allocates, except when the number of these records reaches a new maximum.</remarks>
/// <param name="start">The offset of the first record.</param>
internal sealed class OffsetTracker(Offset start)
{
    /// <summary>A ring of offsets in ascending order, from the lowest unfinished one on. Finished ones are stored as their complement,
    /// which is negative.</summary>
    private long[] _ring = new long[16];
    private int _first;
    private int _count;
    private Offset _end = start;

    /// <summary>The offset to commit. All records before it are finished, and it never moves back.</summary>
    public Offset Committable => _count == 0 ? _end : new(_ring[_first]);

    /// <summary>The number of received records that are not finished.</summary>
    public int Unfinished { get; private set; }

    /// <summary>The application has received a record. Offsets ascend, with gaps where the log has no records for it.</summary>
    /// <exception cref="ArgumentOutOfRangeException">The offset is not above all earlier ones.</exception>
    public void Receive(Offset offset)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(offset.Value, _end.Value, nameof(offset));
        if (_count == _ring.Length) Grow();
        _ring[(_first + _count++) & (_ring.Length - 1)] = offset.Value;
        _end = offset + 1;
        Unfinished++;
    }

    /// <summary>The log has no further records for the application before this offset, for example because a transaction ends
    /// there.</summary>
    public void SkipTo(Offset offset) => _end = Offset.Max(_end, offset);

    /// <summary>The application has finished a record.</summary>
    /// <returns>False if the record was never received, or is already finished.</returns>
    public bool Finish(Offset offset)
    {
        if (offset.IsNone || Find(offset.Value) is not { } index || _ring[index] < 0) return false;
        _ring[index] = ~offset.Value;
        Unfinished--;
        while (_count > 0 && _ring[_first] < 0)
        {
            _first = (_first + 1) & (_ring.Length - 1);
            _count--;
        }
        return true;
    }

    private int? Find(long offset)
    {
        var low = 0;
        var high = _count - 1;
        while (low <= high)
        {
            var middle = (low + high) >>> 1;
            var index = (_first + middle) & (_ring.Length - 1);
            var found = _ring[index] < 0 ? ~_ring[index] : _ring[index];
            if (found == offset) return index;
            if (found < offset) low = middle + 1;
            else high = middle - 1;
        }
        return null;
    }

    private void Grow()
    {
        var ring = new long[2 * _ring.Length];
        _ring.AsSpan(_first).CopyTo(ring);
        _ring.AsSpan(0, _first).CopyTo(ring.AsSpan(_ring.Length - _first));
        _ring = ring;
        _first = 0;
    }
}
