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
}
