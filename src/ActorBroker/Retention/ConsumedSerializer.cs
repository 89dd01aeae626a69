using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Core.Retention;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Retention.ConsumedMessages;

namespace ActorBroker.Retention;

/// <summary>Serializes <see cref="ConsumedMessages"/>.</summary>
internal sealed class ConsumedSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9209, Codecs)
{
    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<FindConsumed>(
            "find",
            static (wire, m) =>
            {
                wire.Int64(m.Check);
                wire.Int32(m.Partition);
                wire.Items(m.Topics, static (w, topic) => w.TopicId(topic));
            },
            static (ref wire) => new(wire.Int64(), wire.Int32(), wire.Items(static (ref w) => w.TopicId()))),
        new MessageCodec<ConsumedFound>(
            "consumed",
            static (wire, m) =>
            {
                wire.Int64(m.Check);
                wire.Items(m.Topics, static (w, topic) =>
                {
                    w.TopicId(topic.Topic);
                    w.Items(topic.Partitions, static (p, consumed) =>
                    {
                        p.Offset(consumed.Lowest);
                        p.Offset(consumed.Highest);
                    });
                });
            },
            static (ref wire) => new(
                wire.Int64(),
                wire.Items(static (ref w) => new ConsumedTopic(
                    w.TopicId(), w.Items(static (ref p) => new ConsumedPartition(p.Offset(), p.Offset())))))),
    ];
}
