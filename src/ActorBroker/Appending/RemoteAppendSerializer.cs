using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Appending.RemoteAppends;

namespace ActorBroker.Appending;

/// <summary>Serializes the messages of <see cref="RemoteAppends"/>.</summary>
internal sealed class RemoteAppendSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9207, Codecs)
{
    private const uint WriterTag = 0;

    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<AppendBatch>(
            "append",
            static (wire, m) =>
            {
                wire.Int64(m.Ticket);
                wire.Partition(m.Partition);
                wire.Int16(m.Acks);
                wire.Int64((long)m.Timeout.TotalMilliseconds);
                wire.Bytes(m.Batch, flexible: true);
                wire.TagCount(1);
                var tag = wire.BeginTag(WriterTag);
                wire.Int8((sbyte)m.Origin);
                wire.OptionalText(m.TransactionalId);
                wire.EndTag(tag);
            },
            ReadAppend) { HasOwnTags = true },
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
        new MessageCodec<BatchAppended>(
            "appended",
            static (wire, m) =>
            {
                wire.Int64(m.Ticket);
                wire.ErrorCode(m.Error);
                wire.OptionalText(m.Message);
            },
            static (ref wire) => new(wire.Int64(), wire.ErrorCode(), wire.OptionalText())),
    ];

    /// <summary>An older broker sends no origin. Its batches have passed the checks that it knows, so no rule refuses them here.</summary>
    private static AppendBatch ReadAppend(ref WireReader wire)
    {
        var append = new AppendBatch(
            wire.Int64(), wire.Partition(), wire.Int16(), TimeSpan.FromMilliseconds(wire.Int64()), wire.Bytes(flexible: true),
            AppendOrigin.Delayed, TransactionalId: null);
        for (var tags = wire.Tags(); wire.Next(ref tags);)
            if (tags.Number == WriterTag)
                append = append with { Origin = (AppendOrigin)wire.Int8(), TransactionalId = wire.OptionalText() };
        return append;
    }
}
