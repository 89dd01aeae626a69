using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Exchanges.PositionMessages;
using static ActorBroker.Transactions.TransactionSerializer;

namespace ActorBroker.Exchanges;

/// <summary>Serializes <see cref="PositionMessages"/>.</summary>
internal sealed class PositionSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9210, Codecs)
{
    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<InitProducer>("init", static (wire, m) => wire.Text(m.TransactionalId), static (ref wire) => new(wire.Text())),
        new MessageCodec<ReadPosition>(
            "read",
            static (wire, m) =>
            {
                wire.Text(m.Group);
                wire.Partition(m.Partition);
            },
            static (ref wire) => new(wire.Text(), wire.Partition())),
        new MessageCodec<AddPosition>(
            "add",
            static (wire, m) =>
            {
                wire.Text(m.TransactionalId);
                Write(wire, m.Producer);
                wire.Text(m.Group);
                wire.Partition(m.Partition);
                wire.Offset(m.Position);
            },
            static (ref wire) => new(wire.Text(), ReadProducer(ref wire), wire.Text(), wire.Partition(), wire.Offset())),
        new MessageCodec<EndTransaction>(
            "end",
            static (wire, m) =>
            {
                wire.Text(m.TransactionalId);
                Write(wire, m.Producer);
                wire.Boolean(m.Commits);
            },
            static (ref wire) => new(wire.Text(), ReadProducer(ref wire), wire.Boolean())),
        new MessageCodec<Answer>(
            "answer",
            static (wire, m) =>
            {
                wire.ErrorCode(m.Error);
                Write(wire, m.Producer);
                wire.Offset(m.Position);
            },
            static (ref wire) => new(wire.ErrorCode(), ReadProducer(ref wire), wire.Offset())),
    ];
}
