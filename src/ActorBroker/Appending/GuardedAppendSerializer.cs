using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Appending.RemoteAppends;

namespace ActorBroker.Appending;

/// <summary>Serializes the messages of <see cref="RemoteAppends"/> that an older broker would misread. That broker does not know this
/// serializer, so it drops them, and the sender tries again until the leader is upgraded.</summary>
internal sealed class GuardedAppendSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9211, Codecs)
{
    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<GuardedAppend>(
            "append",
            static (wire, m) => RemoteAppendSerializer.WriteAppend(wire, m.Append),
            static (ref wire) => new(RemoteAppendSerializer.ReadAppend(ref wire))) { HasOwnTags = true },
        new MessageCodec<BatchPart>(
            "part",
            static (wire, m) =>
            {
                wire.Int64(m.Ticket);
                wire.Bytes(m.Bytes, flexible: true);
            },
            static (ref wire) => new(wire.Int64(), wire.Bytes(flexible: true))),
        new MessageCodec<Received>(
            "received",
            static (wire, m) =>
            {
                wire.Int64(m.Ticket);
                wire.Int32(m.Bytes);
            },
            static (ref wire) => new(wire.Int64(), wire.Int32())),
    ];
}
