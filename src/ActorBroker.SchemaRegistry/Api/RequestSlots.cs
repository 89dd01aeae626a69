using ActorBroker.SchemaRegistry.Rules;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Limits the requests in progress, and so their memory. One user can take only a quarter of the slots. Thread-safe.</summary>
internal sealed class RequestSlots
{
    private const int MaxRequests = 256;
    private const int MaxPerTenant = MaxRequests / 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (int Count, SemaphoreSlim Turn)> _byTenant = new(StringComparer.Ordinal);
    private int _count;

    /// <exception cref="RegistryException">No slot is free. Confluent's clients retry after this error.</exception>
    public Slot Take(string tenant)
    {
        lock (_gate)
        {
            var (own, turn) = _byTenant.TryGetValue(tenant, out var known) ? known : (0, new SemaphoreSlim(1));
            if (_count == MaxRequests || own == MaxPerTenant)
                throw new RegistryException(
                    RegistryError.TooManyRequests,
                    $"The limit of {MaxRequests} concurrent requests, or {MaxPerTenant} per user, was reached.");
            _byTenant[tenant] = (own + 1, turn);
            _count++;
            return new(this, tenant, turn);
        }
    }

    private void Release(string tenant)
    {
        lock (_gate)
        {
            _count--;
            var (own, turn) = _byTenant[tenant];
            if (own == 1) _byTenant.Remove(tenant);
            else _byTenant[tenant] = (own - 1, turn);
        }
    }

    public readonly struct Slot(RequestSlots slots, string tenant, SemaphoreSlim turn) : IDisposable
    {
        /// <summary>All requests of one tenant share it.</summary>
        public SemaphoreSlim Turn => turn;

        public void Dispose() => slots.Release(tenant);
    }
}
