using ActorBroker.Protocol;

namespace ActorBroker.Core.Quotas;

/// <summary>
/// Divides one category of memory among users. Thread-safe. Reserving and releasing take no lock unless a holder is waiting.
/// </summary>
/// <remarks>A holder grows only while it and its user together have no more than is free. So one holder gets at most a third, one user at
/// most half, and a full holder leaves room for the other holders of its user. Users that grow at the same moment can each exceed their
/// share by one reservation.</remarks>
internal sealed class MemoryPool(MemoryUse use, long maxBytes, Action<MemoryPool, string>? limitReached)
{
    /// <summary>Memory that was allocated before it could be reserved may fill the pool this many times.</summary>
    private const int OverdraftFactor = 3;

    private readonly Lock _gate = new();

    /// <summary>The users that have an open account.</summary>
    private readonly Dictionary<string, Share> _shares = new(StringComparer.Ordinal);

    /// <summary>The shares that have waiters, in the order in which they began to wait.</summary>
    private readonly List<Share> _waiting = [];

    /// <summary>The number of waiters of all shares.</summary>
    private int _waiters;

    private long _usedBytes;

    /// <summary>Like <see cref="_usedBytes"/>, but each user counts with at most half of the pool. So a user that exceeds its share
    /// does not shrink the shares of the others any further.</summary>
    private long _countedBytes;

    private long _limitsReached;

    public MemoryUse Use => use;

    public long MaxBytes => maxBytes;

    /// <summary>The most that one holder can ever reserve.</summary>
    public long MaxHolderBytes => maxBytes / 3;

    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <summary>How often a reservation has failed or waited.</summary>
    public long LimitsReached => Volatile.Read(ref _limitsReached);

    private long MaxUserBytes => maxBytes / 2;

    private long FreeBytes => maxBytes - Volatile.Read(ref _countedBytes);

    public MemoryAccount Open(string user)
    {
        lock (_gate)
        {
            if (!_shares.TryGetValue(user, out var share)) _shares.Add(user, share = new(user));
            share.Accounts++;
            return new(this, share);
        }
    }

    /// <summary>Removes the waiters of an account that is being disposed.</summary>
    internal void Close(Share share, MemoryAccount account)
    {
        lock (_gate)
        {
            if (--share.Accounts == 0) _shares.Remove(share.User);
            var removed = share.Waiters.RemoveAll(waiter => waiter.Account == account);
            if (removed > 0) CountWaiters(share, -removed);
        }
    }

    internal bool Fits(long userBytes, long holderBytes, long bytes) => holderBytes + bytes + userBytes + bytes <= FreeBytes - bytes;

    internal bool IsOverdrawn(Share share) => UsedBytes / OverdraftFactor > maxBytes && !Fits(share.Bytes, 0, 0);

    /// <param name="mayExceed">True if a user that holds nothing may exceed its share. Otherwise a large request would wait
    /// forever.</param>
    internal bool TryAdd(Share share, long holderBytes, long bytes, bool mayExceed)
    {
        while (true)
        {
            var before = share.Bytes;
            if (!Fits(before, holderBytes, bytes) && !(mayExceed && before == 0 && FreeBytes > maxBytes - MaxUserBytes)) return false;
            if (!share.TryReplace(before, before + bytes)) continue;
            Count(before, before + bytes);
            return true;
        }
    }

    /// <param name="bytes">Negative to release memory, which may admit waiters.</param>
    internal void Add(Share share, long bytes)
    {
        var after = share.Add(bytes);
        Invariant.Holds(after >= 0);
        Count(after - bytes, after);
        if (bytes <= 0 && Volatile.Read(ref _waiters) > 0) AdmitWaiters();
    }

    internal void Enqueue(Share share, Waiter waiter)
    {
        lock (_gate)
        {
            share.Waiters.Add(waiter);
            CountWaiters(share, 1);
        }

        AdmitWaiters(); // Memory may have been released before the waiter was visible.
    }

    internal void ReportLimit(Share share)
    {
        Interlocked.Increment(ref _limitsReached);
        limitReached?.Invoke(this, share.User);
    }

    private void Count(long userBytesBefore, long userBytesAfter)
    {
        Interlocked.Add(ref _usedBytes, userBytesAfter - userBytesBefore);
        Interlocked.Add(ref _countedBytes, Math.Min(userBytesAfter, MaxUserBytes) - Math.Min(userBytesBefore, MaxUserBytes));
    }

    private void CountWaiters(Share share, int change)
    {
        // This must be a full barrier: either the waiter sees a concurrent release, or that release sees the waiter.
        Interlocked.Add(ref _waiters, change);
        if (!share.HasWaiters) _waiting.Add(share);
        share.HasWaiters = share.Waiters.Count > 0;
        if (!share.HasWaiters) _waiting.Remove(share);
    }

    private void AdmitWaiters()
    {
        while (TakeAdmitted() is var (share, waiter))
        {
            if (waiter.Account.TryKeep(waiter.Bytes)) waiter.Admitted();
            else Add(share, -waiter.Bytes);
        }
    }

    /// <summary>Reserves the memory of one waiter. The waiters of a user keep their order, and never hold up another user.</summary>
    private (Share, Waiter)? TakeAdmitted()
    {
        lock (_gate)
        {
            foreach (var share in _waiting)
            {
                var first = share.Waiters[0];
                if (!TryAdd(share, first.Account.HeldBytes, first.Bytes, mayExceed: true)) continue;
                share.Waiters.RemoveAt(0);
                CountWaiters(share, -1);
                return (share, first);
            }

            return null;
        }
    }

    internal sealed record Waiter(MemoryAccount Account, long Bytes, Action Admitted);

    /// <summary>What one user has of the pool. The pool's lock guards all but <see cref="Bytes"/>.</summary>
    internal sealed class Share(string user)
    {
        private long _bytes;
        private volatile bool _hasWaiters;

        public string User => user;

        public long Bytes => Volatile.Read(ref _bytes);

        /// <summary>The number of open accounts.</summary>
        public int Accounts { get; set; }

        public List<Waiter> Waiters { get; } = [];

        /// <summary>True if <see cref="Waiters"/> is not empty. It can be read without the lock.</summary>
        public bool HasWaiters { get => _hasWaiters; set => _hasWaiters = value; }

        public long Add(long bytes) => Interlocked.Add(ref _bytes, bytes);

        public bool TryReplace(long before, long after) => Interlocked.CompareExchange(ref _bytes, after, before) == before;
    }
}
