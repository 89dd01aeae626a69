using ActorBroker.Configuration;
using ActorBroker.Core.Security;
using ActorBroker.Messages;

namespace ActorBroker.Gateway;

/// <summary>Limits the subscriptions and fetches of all connections of a broker, because each keeps records in memory. It divides them
/// between tenants as <see cref="SharedSlots{T}"/> does. Thread-safe.</summary>
internal sealed class ReaderSlots(int limit)
{
    public const string Key = BrokerOptions.MaxGatewayReadersKey;

    private readonly Lock _lock = new();
    private readonly SharedSlots<Slot> _slots = new(limit);

    /// <param name="tenant">The user, or the host of an anonymous peer.</param>
    /// <exception cref="GatewayException">All slots are taken, and the tenant has its share.</exception>
    public Slot Take(string tenant)
    {
        var slot = new Slot(this, tenant);
        lock (_lock)
        {
            if (_slots.IsFull) (_slots.FindSurplus(tenant) ?? throw Full()).Revoke();
            _slots.Add(tenant, slot);
        }
        return slot;
    }

    private GatewayException Full() => Failures.Of(
        GatewayError.TooManyRequests,
        $"This user or host has reached its share of the broker's limit of {limit} subscriptions and fetches ({Key}).", isRetriable: true);

    /// <summary>The room for one subscription or fetch. Disposal returns it.</summary>
    internal sealed class Slot(ReaderSlots all, string tenant) : IDisposable
    {
        // This source has no timer. It is never disposed, because its callbacks may still run.
        private readonly CancellationTokenSource _revoked = new();
        private bool _isHeld = true;

        /// <summary>Is cancelled when another tenant gets the slot. The holder must then end with <see cref="Refusal"/>.</summary>
        public CancellationToken Revoked => _revoked.Token;

        public GatewayException Refusal() => all.Full();

        public void Dispose()
        {
            lock (all._lock)
            {
                if (_isHeld) all._slots.Remove(tenant, this);
                _isHeld = false;
            }
        }

        public void Revoke()
        {
            Dispose();
            _ = _revoked.CancelAsync(); // The holder must not continue within the lock.
        }
    }
}
