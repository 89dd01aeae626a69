using ActorBroker.Messages;

namespace ActorBroker.Gateway.Requests;

/// <summary>Remembers the outcomes of Produce requests by their ids, so that a retry stores nothing. Thread-safe.</summary>
/// <remarks>Each owner has its own ids and its own limit. Above the total limit, the owner with the most outcomes loses its oldest
/// outcomes.</remarks>
/// <param name="maxOfOwner">The limit of requests. A request with many records counts as several.</param>
internal sealed class ProduceOutcomes(TimeProvider time, int maxOfOwner = 100_000, int maxOfAll = 500_000)
{
    /// <summary>The positions of this many records need as much memory as the rest of an outcome.</summary>
    private const int RecordsPerUnit = 16;

    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Owner> _owners = [];
    private long _sweptAt = time.GetTimestamp();
    private int _units;

    /// <param name="owner">The user, or the host of an anonymous peer.</param>
    /// <param name="outcome">The caller completes it if it is returned.</param>
    /// <returns>The outcome of the first request with this id and topic.</returns>
    public Task<Produced> GetOrAdd(string owner, Produce request, Task<Produced> outcome)
    {
        lock (_lock)
        {
            var now = time.GetTimestamp();
            if (time.GetElapsedTime(_sweptAt, now) >= SweepInterval) Sweep(now);
            if (!_owners.TryGetValue(owner, out var own)) _owners[owner] = own = new();
            var key = new Key(request.Id, request.Topic);
            if (!own.ByKey.TryAdd(key, outcome)) return own.ByKey[key];
            var units = 1 + (request.Records.Count / RecordsPerUnit);
            own.Order.Enqueue(new(key, outcome, units, now));
            own.Units = own.Units + units;
            _units = _units + units;
            while (own.Units > maxOfOwner) DropOldest(own);
            if (_units > maxOfAll) Shrink();
            return outcome;
        }
    }

    /// <summary>Forgets a request that has stored nothing, so that its retry is a new attempt.</summary>
    public void Forget(string owner, Produce request)
    {
        lock (_lock) _owners.GetValueOrDefault(owner)?.ByKey.Remove(new(request.Id, request.Topic));
    }

    /// <summary>Frees a hundredth at a time, so that the owners are not compared for each request.</summary>
    private void Shrink()
    {
        var target = maxOfAll - (maxOfAll / 100);
        foreach (var owner in _owners.Values.OrderByDescending(owner => owner.Units))
            for (var half = owner.Units / 2; _units > target && owner.Units > half;) DropOldest(owner);
    }

    private void Sweep(long now)
    {
        _sweptAt = now;
        foreach (var (name, owner) in _owners)
        {
            while (owner.Order.TryPeek(out var oldest) && time.GetElapsedTime(oldest.Since, now) > Retention) DropOldest(owner);
            if (owner.Order.Count == 0) _owners.Remove(name);
        }
    }

    private void DropOldest(Owner owner)
    {
        var oldest = owner.Order.Dequeue();
        if (owner.ByKey.GetValueOrDefault(oldest.Key) == oldest.Outcome) owner.ByKey.Remove(oldest.Key);
        owner.Units = owner.Units - oldest.Units;
        _units = _units - oldest.Units;
    }

    private readonly record struct Key(Guid Id, string Topic)
    {
        /// <summary>A peer could choose ids that all have the same hash code of <see cref="Guid"/>.</summary>
        public override int GetHashCode()
        {
            Span<byte> id = stackalloc byte[16];
            Id.TryWriteBytes(id);
            return HashCode.Combine(string.GetHashCode(System.Runtime.InteropServices.MemoryMarshal.Cast<byte, char>(id)), Topic);
        }
    }

    private readonly record struct Entry(Key Key, Task<Produced> Outcome, int Units, long Since);

    private sealed class Owner
    {
        public Dictionary<Key, Task<Produced>> ByKey { get; } = [];

        public Queue<Entry> Order { get; } = new();

        public int Units { get; set; }
    }
}
