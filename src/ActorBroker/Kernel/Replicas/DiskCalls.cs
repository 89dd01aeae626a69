namespace ActorBroker.Replicas;

/// <summary>Measures calls to a disk, including those that never return. Any thread may make calls, without a lock or an allocation. Only
/// <see cref="Logs.DiskWatcher"/> takes samples.</summary>
internal sealed class DiskCalls(TimeProvider time, int maxConcurrent)
{
    /// <summary>Each slot has its own cache line, and each thread prefers its own slot, so writers on different cores share none.</summary>
    private const int Stride = 8;

    private const int Untracked = -1;

    /// <summary>The timestamps at which the running calls began. A free slot is zero.</summary>
    private readonly long[] _startedAt = new long[maxConcurrent * Stride];

    /// <summary>The ticks of the longest call that has returned since the last sample, or zero if none has.</summary>
    private long _longestTicks;

    /// <returns>The argument for <see cref="End"/>.</returns>
    public int Begin()
    {
        var now = time.GetTimestamp() | 1;
        var first = Environment.CurrentManagedThreadId % maxConcurrent;
        for (var i = 0; i < maxConcurrent; i++)
        {
            var slot = (first + i) % maxConcurrent * Stride;
            if (Interlocked.CompareExchange(ref _startedAt[slot], now, 0) == 0) return slot;
        }
        return Untracked; // If the disk stalls, the calls in the slots show it.
    }

    public void End(int call)
    {
        if (call == Untracked) return;
        var ticks = Math.Max(time.GetElapsedTime(_startedAt[call]).Ticks, 1);
        for (var known = Volatile.Read(ref _longestTicks); ticks > known; known = Volatile.Read(ref _longestTicks))
            Interlocked.CompareExchange(ref _longestTicks, ticks, known);
        Volatile.Write(ref _startedAt[call], 0);
    }

    public void Measure(Action work)
    {
        var call = Begin();
        try
        {
            work();
        }
        finally
        {
            End(call);
        }
    }

    /// <summary>Returns the longest call since the last sample, whether or not it has returned, and whether any call has.</summary>
    public (TimeSpan Longest, bool HasCompleted) Sample()
    {
        var completed = Interlocked.Exchange(ref _longestTicks, 0);
        var longest = completed;
        for (var slot = 0; slot < _startedAt.Length; slot += Stride)
            if (Volatile.Read(ref _startedAt[slot]) is not 0 and var started)
                longest = Math.Max(longest, time.GetElapsedTime(started).Ticks);
        return (TimeSpan.FromTicks(longest), completed > 0);
    }
}
