using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Mirroring;

/// <summary>A message between the <see cref="MirrorCoordinator"/> actors of two brokers.</summary>
[MessageFamily]
internal partial interface IMirrorMessage;

internal static class MirrorMessages
{
    /// <summary>With 4 KiB of metadata each, these offsets still fit into a message between brokers.</summary>
    public const int OffsetsPerMessage = 200;

    /// <summary>Asks a group's coordinator to store offsets from the source. The response is <see cref="OffsetsStored"/>.</summary>
    [Message("store-offsets")]
    public sealed record StoreOffsets(MirrorToken Mirror, string Group, ImmutableArray<MirroredOffset> Offsets) : IMirrorMessage;

    /// <param name="Phase">The topic's phase before the offset was read. If it has changed since, the offset is rejected, so that a
    /// delayed message can't replace the final offsets of a promotion.</param>
    public readonly record struct MirroredOffset(TopicId Topic, MirrorPhase Phase, int Partition, Offset Offset, string Metadata);

    [Message("offsets-stored")]
    public sealed record OffsetsStored(ErrorCode Error) : IMirrorMessage;
}
