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
    /// <param name="NewClusterId">Id of the cluster, if this is the first broker.</param>
    /// <param name="Incarnation">Identifies the process; a second registration of the same process changes nothing. 0: not known.</param>
    /// <param name="PreviousEpoch">Its broker epoch when it last closed all logs; -1: it did not, and may have lost records that it had not
    /// flushed.</param>
    /// <param name="IsFenced">It can't serve yet; <see cref="BrokerChange.Unfence"/> follows.</param>
    /// <param name="RivalIsAlive">Another process is registered with this id, and is reachable.</param>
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

        [Message("register-broker")]
        public sealed record Answer(string ClusterId, long BrokerEpoch, Verdict Verdict = default) : ControllerAnswer;
    }

    /// <param name="Epoch">Of the registration to change; a later registration stays as it is.</param>
    [Message("change-broker")]
    public sealed record ChangeBroker(BrokerId Broker, long Epoch, BrokerChange Change) : ControllerCommand
    {
        /// <param name="Leads">Number of partitions that the broker still leads, and that another active broker can lead when it has caught
        /// up. A broker that stops may wait for that.</param>
        [Message("change-broker")]
        public sealed record Answer(Verdict Verdict, int Leads) : ControllerAnswer;
    }

    /// <summary>Moves all replicas away from a broker. It gets no new ones.</summary>
    [Message("decommission-broker")]
    public sealed record DecommissionBroker(BrokerId Broker) : ControllerCommand
    {
        /// <param name="Moving">Number of partitions that are being moved.</param>
        [Message("decommission-broker")]
        public sealed record Answer(Verdict Verdict, int Moving) : ControllerAnswer;
    }

    /// <summary>Removes a broker that is fenced and has no replicas. The controller does so when a decommissioned broker has
    /// stopped.</summary>
    [Message("unregister-broker")]
    public sealed record UnregisterBroker(BrokerId Broker) : ControllerCommand
    {
        [Message("unregister-broker")]
        public sealed record Answer(Verdict Verdict) : ControllerAnswer;
    }
}

internal enum BrokerChange : byte
{
    /// <summary>It is unreachable.</summary>
    Fence,

    /// <summary>It is reachable and up to date.</summary>
    Unfence,

    /// <summary>It is about to stop (controlled shutdown), until it registers again.</summary>
    Stop,

    /// <summary>Its decommission is cancelled, and so are the reassignments away from it. Replicas that have moved stay on their new
    /// brokers.</summary>
    Undrain,
}
