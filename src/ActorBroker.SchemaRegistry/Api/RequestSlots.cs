using ActorBroker.SchemaRegistry.Rules;

namespace ActorBroker.SchemaRegistry.Api;

/// <summary>Limits the requests in progress, and so their memory. One user can take only a quarter of the slots. Thread-safe.</summary>
internal sealed class RequestSlots
{
    private const int MaxRequests = 256;
    private const int MaxPerTenant = MaxRequests / 4;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _byTenant = new(StringComparer.Ordinal);
    private int _count;

    /// <exception cref="RegistryException">No slot is free. Confluent's clients retry after this error.</exception>
    public Slot Take(string tenant)
    {
        lock (_gate)
        {
            var own = _byTenant.GetValueOrDefault(tenant);
            if (_count == MaxRequests || own == MaxPerTenant)
                throw new RegistryException(
                    RegistryError.TooManyRequests,
                    $"The limit of {MaxRequests} concurrent requests, or {MaxPerTenant} per user, was reached.");
            _byTenant[tenant] = own + 1;
            _count++;
            return new(this, tenant);
        }
    }

    private void Release(string tenant)
    {
        lock (_gate)
        {
            _count--;
            if (--_byTenant[tenant] == 0) _byTenant.Remove(tenant);
        }
    }

    public readonly struct Slot(RequestSlots slots, string tenant) : IDisposable
    {
        public void Dispose() => slots.Release(tenant);
    }
}
