using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Commands about brokers.</summary>
internal abstract partial record ControllerCommand
{
    /// <summary>A broker has started. It gets a broker epoch, and its partitions get leaders. The first broker also creates the
    /// cluster.</summary>
    /// <param name="NewClusterId">The id of the cluster, if this is the first broker.</param>
    /// <param name="Incarnation">The id of the process, or 0 if it is unknown. A second registration of the same process changes
    /// nothing.</param>
    /// <param name="PreviousEpoch">The broker's epoch when it last closed all logs, or -1 if it did not close them and may have lost
    /// unflushed records.</param>
    /// <param name="IsFenced">True if the broker can't serve yet. <see cref="BrokerChange.Unfence"/> then follows.</param>
    /// <param name="RivalIsAlive">True if another process is registered with this id and is reachable.</param>
    [Message("register-broker")]
    public sealed record RegisterBroker(
        BrokerId Broker, ImmutableArray<BrokerEndpoint> Endpoints, string? Rack, string NewClusterId,
        UInt128 Incarnation = default, long PreviousEpoch = -1, bool IsFenced = false, [NotSent] bool RivalIsAlive = false)
        : ControllerCommand
    {
        /// <summary>The levels that the broker's program supports. A new cluster starts at the highest.</summary>
        [Tag(0, Always = true)] public MetadataVersions Versions { get; init; } = MetadataVersions.Unreported;

        /// <inheritdoc cref="BrokerImage.Settings"/>
        [Tag(1)] public ImmutableArray<KeyValuePair<string, string>> Settings { get; init; } = [];

        /// <inheritdoc cref="BrokerImage.Directories"/>
        [Tag(2)]
        public ImmutableArray<DirectoryImage> Directories { get; init; } = [];

        [Message("register-broker")]
        public sealed record Answer(string ClusterId, long BrokerEpoch, ApiResult Result = default) : ControllerResponse;
    }

    /// <param name="Epoch">The broker epoch of the registration to change. A later registration stays as it is.</param>
    [Message("change-broker")]
    public sealed record ChangeBroker(BrokerId Broker, long Epoch, BrokerChange Change) : ControllerCommand
    {
        /// <param name="Leads">The number of partitions that the broker still leads, and that another active broker can lead when it has
        /// caught up. A broker that stops may wait for these partitions.</param>
        [Message("change-broker")]
        public sealed record Answer(ApiResult Result, int Leads) : ControllerResponse;
    }

    /// <summary>Moves all replicas away from a broker. The broker gets no new replicas.</summary>
    [Message("decommission-broker")]
    public sealed record DecommissionBroker(BrokerId Broker) : ControllerCommand
    {
        /// <param name="Moving">The number of partitions that are being moved.</param>
        [Message("decommission-broker")]
        public sealed record Answer(ApiResult Result, int Moving) : ControllerResponse;
    }

    /// <summary>Removes a broker that is fenced and has no replicas. The controller does so when a decommissioned broker has
    /// stopped.</summary>
    [Message("unregister-broker")]
    public sealed record UnregisterBroker(BrokerId Broker) : ControllerCommand
    {
        [Message("unregister-broker")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }
}

internal enum BrokerChange : byte
{
    /// <summary>The broker is unreachable.</summary>
    Fence,

    /// <summary>The broker is reachable and up to date.</summary>
    Unfence,

    /// <summary>The broker is about to stop (controlled shutdown). This state lasts until it registers again.</summary>
    Stop,

    /// <summary>Cancels the broker's decommission and the reassignments away from it. Replicas that have moved stay on their new
    /// brokers.</summary>
    Undrain,
}
