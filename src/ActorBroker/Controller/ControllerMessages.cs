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
    /// <summary>A command to the controller. The broker sends it again with the same number until it is answered; the controller
    /// carries it out once.</summary>
    /// <param name="Incarnation">Identifies the process of the broker.</param>
    [Message("request")]
    public sealed record Request(UInt128 Incarnation, long Number, ControllerCommand Command) : IControllerMessage;

    /// <param name="Number">Of the request.</param>
    /// <param name="Version">Of the first image with the changes.</param>
    [Message("response")]
    public sealed record Response(long Number, ControllerAnswer Answer, [Before(nameof(Answer))] long Version) : IControllerMessage;

    /// <summary>The request is not answered: the controller stops, or can't store the changes. They may be in the journal
    /// nevertheless.</summary>
    [Message("failed")]
    public sealed record Failed(long Number, string Reason) : IControllerMessage;

    /// <summary>
    /// From each broker, periodically, and at once when the broker lacks a change. The controller answers with
    /// <see cref="BrokerHeartbeatResponse"/> and the changes that the broker lacks, and sends later changes when they are committed.
    /// </summary>
    /// <param name="Incarnation">Identifies the process; see <see cref="ControllerCommand.RegisterBroker"/>.</param>
    /// <param name="Version">Of the newest image that the broker has.</param>
    /// <param name="PublishedVersion">Of the image that its replicas have carried out.</param>
    /// <param name="HasGap">A message with changes was lost.</param>
    [Message("heartbeat")]
    public sealed record BrokerHeartbeat(BrokerId Broker, UInt128 Incarnation, long Version, long PublishedVersion, bool HasGap)
        : IControllerMessage
    {
        /// <summary>By the broker's clock.</summary>
        public long SentAt { get; init; }

        /// <summary>The levels that the broker's program supports.</summary>
        [Tag(0, Always = true)] public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;

        /// <summary>Null: the broker is alone, or of the last release.</summary>
        [Tag(1)] public NodeReport? Node { get; init; }
    }

    /// <param name="Version">Of the controller's image.</param>
    [Message("heartbeat-response")]
    public sealed record BrokerHeartbeatResponse(long Version) : IControllerMessage
    {
        /// <summary>Of the heartbeat.</summary>
        public long SentAt { get; init; }

        /// <summary>Null: the heartbeat had no report, or the controller is of the last release.</summary>
        [Tag(1)] public NodeOrders? Orders { get; init; }
    }

    /// <summary>From broker to broker. Answered by <see cref="Pong"/>.</summary>
    [Message("ping")]
    public sealed record Ping(long SentAt) : IControllerMessage;

    /// <param name="SentAt">Of the ping.</param>
    /// <param name="Version">Of the newest image that the broker has.</param>
    [Message("pong")]
    public sealed record Pong(BrokerId Broker, long SentAt, long Version) : IControllerMessage;

    /// <summary>From a broker without a controller to the voters, periodically. Answered by <see cref="ControllerElected"/> or
    /// <see cref="FoundController"/>.</summary>
    /// <param name="ClusterId">Empty: the sender has not registered yet.</param>
    [Message("find-controller")]
    public sealed record FindController(BrokerId Broker, ControllerSight Sight, string ClusterId = "") : IControllerMessage;

    /// <param name="Broker">The sender.</param>
    /// <param name="Controller">The address of the controller's node; null: there is none, or it is of the last release.</param>
    [Message("found-controller")]
    public sealed record FoundController(BrokerId Broker, ControllerSight Sight, string? Controller, string ClusterId = "")
        : IControllerMessage;

    /// <summary>The sender was elected controller in this epoch. A higher epoch replaces a lower one.</summary>
    [Message("controller-elected")]
    public sealed record ControllerElected(Epoch Epoch) : IControllerMessage
    {
        /// <summary>The sender's broker; none: it is of the last release.</summary>
        [Tag(0, Always = true)] public BrokerId Broker { get; init; } = BrokerId.None;

        /// <summary>Empty: no broker has registered yet, or the sender is of the last release.</summary>
        [Tag(0)] public string ClusterId { get; init; } = "";
    }
}
