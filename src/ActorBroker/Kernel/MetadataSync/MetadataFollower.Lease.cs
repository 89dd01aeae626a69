using ActorBroker.Core.Metadata;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.MetadataSync;

/// <summary>Runs <see cref="BrokerLease"/>. The controller's responses renew the lease. While there are no responses, this broker pings the
/// other brokers.</summary>
internal sealed partial class MetadataFollower
{
    private readonly BrokerLease _lease;
    private bool _hasLease;

    private TimeSpan Now => _parts.Lease.Now;

    private void CheckLease()
    {
        if (!_parts.Lease.CanEnd) return;
        UpdateLease(lease => lease.Renew(Now));
        if (!_lease.NeedsOthers(Now)) return;
        var ping = new Ping(Now.Ticks);
        foreach (var other in _parts.Others()) other.Tell(ping, Self);
    }

    private void UpdateLease(Action<BrokerLease> change)
    {
        if (!_parts.Lease.CanEnd) return;
        if (_hasLease && !_lease.IsHeld(Now))
        {
            _hasLease = false;
            Log.LeaseEnded(_parts.Log, _parts.Broker, _parts.Lease.Limit);
            _parts.LeaseEnded();
        }
        change(_lease);
        _parts.Lease.Publish(_lease.HeldUntil, _lease.ConfirmedUntil);
        if (_hasLease || !_lease.IsHeld(Now)) return;
        _hasLease = true;
        Log.LeaseBegins(_parts.Log, _parts.Broker, Image.Version);
    }
}
