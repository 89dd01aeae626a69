using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Membership;

/// <summary>The place of a broker's actor system in Akka.Cluster.</summary>
internal enum NodeStatus : byte
{
    /// <summary>It is in no cluster.</summary>
    Outside,

    /// <summary>A cluster has let it in, and not all members know that yet.</summary>
    Joining,

    /// <summary>It is a full member, so its replicas can run.</summary>
    Up,

    /// <summary>It leaves its cluster.</summary>
    Leaving,
}

/// <summary>What a broker tells the controller about its node in each heartbeat.</summary>
/// <param name="Uid">Identifies the actor system among all that had its address.</param>
/// <param name="Age">For how long it has had this status.</param>
/// <param name="Members">The uids of the members of its cluster.</param>
/// <param name="HasFixedPort">It will have the same address after a restart, as a voter must.</param>
internal sealed record NodeReport(
    long Uid, NodeStatus Status, [Codec(typeof(Ticks))] TimeSpan Age, ImmutableArray<long> Members, bool HasFixedPort = true);

/// <summary>What the controller wants a node to do.</summary>
internal enum NodeStep : byte
{
    /// <summary>Nothing.</summary>
    Stay,

    /// <summary>Join the cluster by one of <see cref="NodeOrders.JoinAt"/>.</summary>
    Join,

    /// <summary>Start a cluster.</summary>
    Found,

    /// <summary>Start a new actor system, because Akka lets a node join only once.</summary>
    Rejoin,
}

/// <summary>A node whose heartbeats the controller gets.</summary>
/// <param name="Broker">None: its process is not registered.</param>
/// <param name="Uid">0: not known.</param>
internal readonly record struct LiveNode(BrokerId Broker, string Address, long Uid);

/// <summary>What the controller answers to a <see cref="NodeReport"/>.</summary>
/// <param name="JoinAt">Addresses of members, the best one first.</param>
/// <param name="Alive">Akka.Cluster must take these for reachable.</param>
/// <param name="IsAnyoneWaiting">A node wants to join, which Akka allows only when the unreachable members are downed.</param>
internal sealed record NodeOrders(NodeStep Step, ImmutableArray<string> JoinAt, ImmutableArray<LiveNode> Alive, bool IsAnyoneWaiting);
