using System.Collections.Immutable;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Membership;

/// <summary>The last known address of each other broker's actor system. Any thread reads it; only <see cref="ClusterMember"/>
/// writes.</summary>
internal sealed class BrokerNodes
{
    private volatile ImmutableSortedDictionary<BrokerId, Address> _addresses = ImmutableSortedDictionary<BrokerId, Address>.Empty;

    public void Set(BrokerId broker, Address address) => _addresses = _addresses.SetItem(broker, address);

    /// <summary>The actors with this path on the nodes of all other brokers.</summary>
    public IEnumerable<ICanTell> Others(ActorSystem system, string path) =>
        _addresses.Values.Select(address => (ICanTell)system.ActorSelection($"{address}{path}"));

    /// <summary>Returns the actor with this path on the node of another broker, or null if the node's address is not known.</summary>
    public ICanTell? Find(ActorSystem system, BrokerId broker, string path) =>
        _addresses.TryGetValue(broker, out var address) ? system.ActorSelection($"{address}{path}") : null;

    /// <summary>Returns the broker at this address, or null if it is not known.</summary>
    public BrokerId? At(Address address) =>
        _addresses.Where(known => known.Value == address).Select(known => (BrokerId?)known.Key).FirstOrDefault();
}
