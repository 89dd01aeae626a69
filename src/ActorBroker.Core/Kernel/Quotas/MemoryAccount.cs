namespace ActorBroker.Core.Quotas;

/// <summary>The memory that one holder, such as a queue or a channel, has reserved from its user's share of a <see cref="MemoryPool"/>.
/// Disposal releases all of it, and later calls have no effect on the pool. Thread-safe. All sizes are in bytes.</summary>
internal sealed class MemoryAccount(MemoryPool pool, MemoryPool.Share share) : IDisposable
{
    private const long Disposed = -1;

    /// <summary>The reserved bytes, or <see cref="Disposed"/>.</summary>
    private long _held;

    public long HeldBytes => Math.Max(0, Volatile.Read(ref _held));

    /// <summary>The most that <see cref="TryReserve"/> can ever give this holder. Waiting for more is pointless.</summary>
    public long MaxBytes => pool.MaxHolderBytes;

    /// <summary>True if the holder should stop growing, because it has its part of the share, or other holders of its user wait.</summary>
    public bool IsExhausted => share.HasWaiters || !pool.Fits(share.Bytes, HeldBytes, 0);

    /// <summary>True if the holder may grow although that only makes it faster, as with <see cref="TryReserveSpare"/>.</summary>
    public bool HasSpare => pool.Fits(share.Bytes, HeldBytes + MaxBytes, 0);

    /// <summary>True if <see cref="Reserve"/> has filled the pool several times over, and this user exceeds its share.</summary>
    public bool IsOverdrawn => pool.IsOverdrawn(share);

    /// <param name="headroomBytes">This much must remain for the user's other holders.</param>
    /// <returns>False if the user's share has no room now. The broker logs and counts that.</returns>
    public bool TryReserve(long bytes, long headroomBytes = 0)
    {
        if (TryAdd(HeldBytes + headroomBytes, bytes, mayExceed: false)) return true;
        pool.ReportLimit(share);
        return false;
    }

    /// <summary>Reserves memory that only makes the holder faster. It leaves room for the reservations that the user needs.</summary>
    public bool TryReserveSpare(long bytes) => TryAdd(HeldBytes + MaxBytes, bytes, mayExceed: false);

    /// <summary>Counts memory that is already allocated, even above the share. The holder must then obey
    /// <see cref="IsExhausted"/>.</summary>
    public void Reserve(long bytes)
    {
        if (bytes == 0) return;
        pool.Add(share, bytes);
        if (!TryKeep(bytes)) pool.Add(share, -bytes);
    }

    /// <summary>Like <see cref="Reserve"/>, for memory that back-pressure can't bound, such as the output of many consumers.</summary>
    /// <returns>False if the account <see cref="IsOverdrawn"/>. The holder must then fail.</returns>
    public bool TryOverdraw(long bytes)
    {
        if (IsOverdrawn)
        {
            pool.ReportLimit(share);
            return false;
        }

        Reserve(bytes);
        return true;
    }

    /// <summary>Reserves the memory of a whole request, unless earlier requests of the user wait. A request above
    /// <see cref="MaxBytes"/> is admitted when its user holds nothing else and more than half of the pool is free.</summary>
    /// <returns>False if the caller must use <see cref="AdmitLater"/>.</returns>
    public bool TryAdmit(long bytes) => !share.HasWaiters && TryAdd(HeldBytes, bytes, mayExceed: true);

    /// <summary>Waits until <see cref="TryAdmit"/> would succeed. Disposal ends the wait without a call. To avoid a deadlock, the caller
    /// must be able to release its other reservations while it waits.</summary>
    /// <param name="admitted">Is called on any thread when the bytes are reserved, possibly before this method returns.</param>
    public void AdmitLater(long bytes, Action admitted)
    {
        pool.ReportLimit(share);
        pool.Enqueue(share, new(this, bytes, admitted));
    }

    /// <summary>Logs and counts that the holder delays its clients because of the user's share.</summary>
    public void ReportLimit() => pool.ReportLimit(share);

    /// <summary>Releases these bytes, or all that the account holds if that is less.</summary>
    public void Release(long bytes)
    {
        while (bytes > 0 && Volatile.Read(ref _held) is > 0 and var held)
        {
            var released = Math.Min(bytes, held);
            if (Interlocked.CompareExchange(ref _held, held - released, held) != held) continue;
            pool.Add(share, -released);
            return;
        }
    }

    /// <summary>Calls <see cref="Reserve"/> for a positive change, and <see cref="Release"/> for a negative one.</summary>
    public void Add(long change)
    {
        if (change > 0) Reserve(change);
        else Release(-change);
    }

    public void Dispose()
    {
        var held = Interlocked.Exchange(ref _held, Disposed);
        if (held == Disposed) return;
        pool.Close(share, this);
        pool.Add(share, -held);
    }

    /// <summary>Takes over bytes that the pool has counted.</summary>
    /// <returns>False if the account is disposed. The caller must then return the bytes to the pool.</returns>
    internal bool TryKeep(long bytes)
    {
        while (Volatile.Read(ref _held) is not Disposed and var held)
            if (Interlocked.CompareExchange(ref _held, held + bytes, held) == held) return true;
        return false;
    }

    private bool TryAdd(long holderBytes, long bytes, bool mayExceed)
    {
        if (!pool.TryAdd(share, holderBytes, bytes, mayExceed)) return false;
        if (!TryKeep(bytes)) pool.Add(share, -bytes);
        return true;
    }
}
