using System.Net;
using ActorBroker.Modules;
using Akka.Actor;

namespace ActorBroker.Hosting;

/// <summary><c>/user/address-watch</c>: makes the broker rejoin its cluster when its host name has moved to another address of this
/// machine, because its sockets are still bound to the old one. It queries DNS only while no controller responds.</summary>
internal sealed class AddressWatch : ReceiveActor, IWithTimers
{
    public const string Name = "address-watch";

    private sealed record Tick;

    private sealed record Resolved(IPAddress[] Addresses);

    public static Props Props(BrokerParts parts, BoundHost bound, ResolveOwnHost resolve) =>
        Akka.Actor.Props.Create(() => new AddressWatch(parts, bound, resolve));

    public AddressWatch(BrokerParts parts, BoundHost bound, ResolveOwnHost resolve)
    {
        Receive<Tick>(_ =>
        {
            if (!parts.Metadata.Controller.IsNone) ScheduleCheck();
            else resolve(bound.Name).PipeTo(Self, success: found => new Resolved(found), failure: _ => new Resolved([]));
        });
        Receive<Resolved>(resolved =>
        {
            // A new address must replace one of the same family. For example, the IPv6 address may stay while the IPv4 address changes.
            var lost = bound.Addresses.Except(resolved.Addresses).Select(address => address.AddressFamily);
            var moved = resolved.Addresses.Except(bound.Addresses).FirstOrDefault(address => lost.Contains(address.AddressFamily));
            if (moved is null) ScheduleCheck();
            else ControllerStart.Rejoin(parts, $"its host name '{bound.Name}' now resolves to {moved}");
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => ScheduleCheck();

    private void ScheduleCheck() => Timers.StartSingleTimer(new Tick(), new Tick(), OwnAddresses.RetryInterval);
}
