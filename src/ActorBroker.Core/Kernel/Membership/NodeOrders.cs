using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Membership;

/// <summary>The place of a broker's actor system in Akka.Cluster.</summary>
internal enum NodeStatus : byte
{
    /// <summary>The node is in no cluster.</summary>
    Outside,

    /// <summary>A cluster has admitted the node, and not all members know that yet.</summary>
    Joining,

    /// <summary>The node is a full member, so its replicas can run.</summary>
    Up,

    /// <summary>The node is leaving its cluster.</summary>
    Leaving,
}

/// <summary>What a broker reports to the controller about its node in each heartbeat.</summary>
/// <param name="Uid">Identifies the actor system among all that had its address.</param>
/// <param name="Age">The time for which the node has had this status.</param>
/// <param name="Members">The uids of the members of the node's cluster.</param>
/// <param name="HasFixedPort">True if the node will have the same address after a restart, as a voter must.</param>
internal sealed record NodeReport(
    long Uid, NodeStatus Status, [Codec(typeof(Ticks))] TimeSpan Age, ImmutableArray<long> Members, bool HasFixedPort = true);

/// <summary>What the controller wants a node to do.</summary>
internal enum NodeStep : byte
{
    /// <summary>The node does nothing.</summary>
    Stay,

    /// <summary>The node joins the cluster at one of the addresses in <see cref="NodeOrders.JoinAt"/>.</summary>
    Join,

    /// <summary>The node starts a cluster.</summary>
    Found,

    /// <summary>The broker starts a new actor system, because Akka lets a node join only once.</summary>
    Rejoin,
}

/// <summary>A node whose heartbeats the controller gets.</summary>
/// <param name="Broker">The broker, or none if the node's process is not registered.</param>
/// <param name="Uid">The uid of the actor system, or 0 if it is unknown.</param>
internal readonly record struct LiveNode(BrokerId Broker, string Address, long Uid);

/// <summary>What the controller answers to a <see cref="NodeReport"/>.</summary>
/// <param name="JoinAt">The addresses of members, the best first.</param>
/// <param name="Alive">The nodes that Akka.Cluster must treat as reachable.</param>
/// <param name="IsAnyoneWaiting">True if a node wants to join, which Akka allows only when the unreachable members are downed.</param>
internal sealed record NodeOrders(NodeStep Step, ImmutableArray<string> JoinAt, ImmutableArray<LiveNode> Alive, bool IsAnyoneWaiting);
