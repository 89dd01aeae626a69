using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Controller;

/// <summary>Messages between brokers and the controller, also between processes; see <see cref="ControllerSerializer"/>. Beside these,
/// the controller sends metadata deltas and snapshots.</summary>
internal static class ControllerMessages
{
    /// <summary>A command to the controller. The broker sends it again with the same number until it is answered; the controller
    /// carries it out once.</summary>
    /// <param name="Incarnation">Identifies the process of the broker.</param>
    public sealed record Request(UInt128 Incarnation, long Number, ControllerCommand Command);

    /// <param name="Number">Of the request.</param>
    /// <param name="Version">Of the first image with the changes.</param>
    public sealed record Response(long Number, ControllerAnswer Answer, long Version);

    /// <summary>The request is not answered: the controller stops, or can't store the changes. They may be in the journal
    /// nevertheless.</summary>
    public sealed record Failed(long Number, string Reason);

    /// <summary>
    /// From each broker, periodically, and at once when the broker lacks a change. The controller answers with
    /// <see cref="BrokerHeartbeatResponse"/> and the changes that the broker lacks, and sends later changes when they are committed.
    /// </summary>
    /// <param name="Incarnation">Identifies the process; see <see cref="ControllerCommand.RegisterBroker"/>.</param>
    /// <param name="Version">Of the newest image that the broker has.</param>
    /// <param name="PublishedVersion">Of the image that its replicas have carried out.</param>
    /// <param name="HasGap">A message with changes was lost.</param>
    public sealed record BrokerHeartbeat(BrokerId Broker, UInt128 Incarnation, long Version, long PublishedVersion, bool HasGap)
    {
        /// <summary>By the broker's clock.</summary>
        public long SentAt { get; init; }

        /// <summary>The levels that the broker's program supports.</summary>
        public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;
    }

    /// <param name="Version">Of the controller's image.</param>
    public sealed record BrokerHeartbeatResponse(long Version)
    {
        /// <summary>Of the heartbeat.</summary>
        public long SentAt { get; init; }
    }

    /// <summary>From broker to broker. Answered by <see cref="Pong"/>.</summary>
    public sealed record Ping(long SentAt);

    /// <param name="SentAt">Of the ping.</param>
    /// <param name="Version">Of the newest image that the broker has.</param>
    public sealed record Pong(BrokerId Broker, long SentAt, long Version);

    /// <summary>The brokers whose nodes this node reaches. To the controller when that changes; not sent between processes.</summary>
    /// <param name="Self">The controller's node.</param>
    /// <param name="Nodes">The reachable nodes of each broker; brokers without one are left out.</param>
    /// <param name="Unreachable">Brokers whose nodes have stopped or don't answer. Of other brokers without a node, nothing is
    /// known.</param>
    public sealed record ReachableBrokers(
        Address Self, ImmutableDictionary<BrokerId, ImmutableHashSet<Address>> Nodes, ImmutableHashSet<BrokerId> Unreachable);

    /// <summary>From a cluster that has no controller, as it lacks a majority of the voters, to the nodes of the missing voters. Answered
    /// by <see cref="OtherCluster"/> if they are in another cluster that goes on.</summary>
    /// <param name="Voters">In the sender's cluster.</param>
    /// <param name="HasReceiver">The receiver's node is a member of the sender's cluster too, perhaps an unreachable one.</param>
    public sealed record SeekCluster(ImmutableArray<BrokerId> Voters, bool HasReceiver);

    /// <summary>The receiver's cluster has to stop; see <see cref="Core.Quorum.ClusterFormation.MustStop"/>.</summary>
    /// <param name="Broker">The sender, in the cluster that goes on.</param>
    public sealed record OtherCluster(BrokerId Broker);

    /// <summary>From a broker in no cluster. Answered by <see cref="FoundBroker"/>.</summary>
    public sealed record FindCluster(BrokerId Broker);

    /// <param name="Broker">The sender.</param>
    /// <param name="IsInCluster">The receiver can join its cluster.</param>
    public sealed record FoundBroker(BrokerId Broker, bool IsInCluster);

    /// <summary>The sender was elected controller in this epoch. To all brokers, periodically. A higher epoch replaces a lower
    /// one.</summary>
    public sealed record ControllerElected(Epoch Epoch);
}
