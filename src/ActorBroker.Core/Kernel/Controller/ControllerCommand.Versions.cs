using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Commands about the cluster's <see cref="MetadataVersion"/>.</summary>
internal abstract partial record ControllerCommand
{
    /// <summary>Finalizes an upgrade. Afterwards no broker of an older release can join.</summary>
    [Message("raise-metadata-version")]
    public sealed record RaiseMetadataVersion(MetadataVersion Level, bool ValidateOnly = false) : ControllerCommand
    {
        [Message("raise-metadata-version")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <summary>Stores the levels of a broker's heartbeat, because an older controller drops them from registrations and snapshots. It is
    /// never sent between processes.</summary>
    /// <param name="Epoch">The broker epoch of the registration to change. A later registration stays as it is.</param>
    [NotSent]
    public sealed record RecordVersions(BrokerId Broker, long Epoch, MetadataVersions Versions) : ControllerCommand
    {
        [NotSent]
        public sealed record Answer : ControllerResponse;
    }
}
