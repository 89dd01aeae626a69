using ActorBroker.Core.Controller;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Controller;

/// <summary>Messages between brokers and the controller, also between processes. Beside these,
/// the controller sends metadata deltas and snapshots.</summary>
[MessageFamily(typeof(IControllerMessage))]
internal static partial class ControllerMessages
{
    /// <summary>A command to the controller. The broker retries it with the same number until it is answered, and the controller executes
    /// it once.</summary>
    /// <param name="Incarnation">Identifies the process of the broker.</param>
    [Message("request")]
    public sealed record Request(UInt128 Incarnation, long Number, ControllerCommand Command) : IControllerMessage
    {
        /// <summary>The <see cref="CommandSource.User"/>.</summary>
        [Tag(0)] public string User { get; init; } = "";

        /// <summary>The <see cref="CommandSource.Connection"/>.</summary>
        [Tag(1)] public string Connection { get; init; } = "";
    }

    /// <param name="Number">The number of the request.</param>
    /// <param name="Version">The version of the first image with the changes.</param>
    [Message("response")]
    public sealed record Response(long Number, ControllerResponse Answer, [Before(nameof(Answer))] long Version) : IControllerMessage;

    /// <summary>The request has failed: the controller stops or can't store the changes. They may still be in the journal.</summary>
    [Message("failed")]
    public sealed record Failed(long Number, string Reason) : IControllerMessage;

    /// <summary>Each broker sends this heartbeat periodically, and at once when it lacks a change. The controller answers with
    /// <see cref="BrokerHeartbeatResponse"/> and the changes that the broker lacks, and sends later changes when they are
    /// committed.</summary>
    /// <param name="Incarnation">Identifies the process; see <see cref="ControllerCommand.RegisterBroker"/>.</param>
    /// <param name="Version">The version of the newest image that the broker has.</param>
    /// <param name="PublishedVersion">The version of the image that the broker's replicas have applied.</param>
    /// <param name="HasGap">True if a message with changes was lost.</param>
    [Message("heartbeat")]
    public sealed record BrokerHeartbeat(BrokerId Broker, UInt128 Incarnation, long Version, long PublishedVersion, bool HasGap)
        : IControllerMessage
    {
        /// <summary>When the heartbeat was sent, by the broker's clock.</summary>
        public long SentAt { get; init; }

        /// <summary>The levels that the broker's program supports.</summary>
        [Tag(0, Always = true)] public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;

        /// <summary>The node's report, or null if the broker has no cluster.</summary>
        [Tag(1)] public NodeReport? Node { get; init; }

        /// <summary>The broker's wall clock in milliseconds since 1970, or 0 if it has no cluster.</summary>
        [Tag(2)] public long ClockMs { get; init; }
    }

    /// <param name="Version">The version of the controller's image.</param>
    [Message("heartbeat-response")]
    public sealed record BrokerHeartbeatResponse(long Version) : IControllerMessage
    {
        /// <summary>The send time that the heartbeat carried.</summary>
        public long SentAt { get; init; }

        /// <summary>The orders for the node, or null if the heartbeat had no report.</summary>
        [Tag(1)] public NodeOrders? Orders { get; init; }

        /// <summary>Why the broker gets no metadata and must not start, or null.</summary>
        [Tag(2)] public string? Refusal { get; init; }

        /// <summary>The cluster's time, or null if the broker must rely on its own clock.</summary>
        [Tag(3)] public ClusterTime? Time { get; init; }
    }

    /// <summary>One broker sends this probe to another broker, which answers with <see cref="Pong"/>.</summary>
    [Message("ping")]
    public sealed record Ping(long SentAt) : IControllerMessage;

    /// <param name="SentAt">The send time that the ping carried.</param>
    /// <param name="Version">The version of the newest image that the broker has.</param>
    [Message("pong")]
    public sealed record Pong(BrokerId Broker, long SentAt, long Version) : IControllerMessage;

    /// <summary>A broker without a controller sends this request to the voters periodically. They answer with
    /// <see cref="ControllerElected"/> or <see cref="FoundController"/>.</summary>
    /// <param name="ClusterId">The id of the cluster. It is empty if the sender has not registered yet.</param>
    [Message("find-controller")]
    public sealed record FindController(BrokerId Broker, ControllerVisibility Sight, string ClusterId = "") : IControllerMessage;

    /// <param name="Broker">The sender.</param>
    /// <param name="Controller">The controller's node, or null if there is no controller.</param>
    [Message("found-controller")]
    public sealed record FoundController(BrokerId Broker, ControllerVisibility Sight, string? Controller, string ClusterId = "")
        : IControllerMessage;

    /// <summary>The sender was elected controller in this epoch. A higher epoch replaces a lower one.</summary>
    [Message("controller-elected")]
    public sealed record ControllerElected(Epoch Epoch) : IControllerMessage
    {
        /// <summary>The sender's broker.</summary>
        [Tag(0, Always = true)] public BrokerId Broker { get; init; } = BrokerId.None;

        /// <summary>The cluster's id. It is empty if no broker has registered yet.</summary>
        [Tag(0)] public string ClusterId { get; init; } = "";
    }
}
