namespace ActorBroker.Server.Monitoring;

/// <summary>Estimates when the records of one partition were appended, from the times that are known for some offsets.</summary>
/// <remarks>With the estimates, the lags of thousands of groups have a time, although only a few records are read.</remarks>
internal sealed class OffsetTimes
{
    private const int MaxPoints = 128;

    /// <summary>The tolerated error of an estimate, as a fraction of the record's age.</summary>
    private const double Tolerance = 0.1;

    private readonly SortedList<long, long> _timesMs = [];

    /// <summary>Offsets at the end of the log that hold no record, such as a transaction marker, or null if none are known.</summary>
    public (long From, long End)? EmptyTail { get; set; }

    public void Add(long offset, long timeMs)
    {
        _timesMs[offset] = timeMs;
        if (_timesMs.Count <= MaxPoints) return;
        for (var i = (MaxPoints / 2) - 1; i > 0; i -= 2) _timesMs.RemoveAt(i); // Old times may be less exact.
    }

    /// <returns>The time, and whether the caller should read the record for a better time. Null if there is no estimate.</returns>
    public (long TimeMs, bool IsRough)? Find(long offset, long nowMs)
    {
        var next = FirstFrom(offset);
        if (next < _timesMs.Count && _timesMs.Keys[next] == offset) return (_timesMs.Values[next], false);
        if (next == 0 || next == _timesMs.Count) return null;
        var lowMs = _timesMs.Values[next - 1];
        var highMs = Math.Max(_timesMs.Values[next], _timesMs.Values[next - 1]);
        double low = _timesMs.Keys[next - 1], high = _timesMs.Keys[next];
        var estimateMs = lowMs + (long)((highMs - lowMs) * ((offset - low) / (high - low)));
        return (estimateMs, highMs - lowMs > Math.Max(5_000, Tolerance * (nowMs - estimateMs)));
    }

    /// <summary>The index of the first known offset that is not lower.</summary>
    private int FirstFrom(long offset)
    {
        var low = 0;
        var high = _timesMs.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_timesMs.Keys[middle] < offset) low = middle + 1;
            else high = middle;
        }
        return low;
    }
}
