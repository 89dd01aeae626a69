using ActorBroker.Core.Controller.Codecs;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;
using static ActorBroker.Appending.RemoteAppends;

namespace ActorBroker.Appending;

/// <summary>Serializes the messages of <see cref="RemoteAppends"/> that each version of the broker understands.</summary>
internal sealed class RemoteAppendSerializer(ExtendedActorSystem system) : MessageSerializer(system, 9207, Codecs)
{
    private const uint WriterTag = 0;

    private static readonly MessageCodec[] Codecs =
    [
        new MessageCodec<AppendBatch>("append", WriteAppend, ReadAppend) { HasOwnTags = true },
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

    public static void WriteAppend(WireWriter wire, AppendBatch append)
    {
        wire.Int64(append.Ticket);
        wire.Partition(append.Partition);
        wire.Int16(append.Acks);
        wire.Int64((long)append.Timeout.TotalMilliseconds);
        wire.Bytes(append.Batch, flexible: true);
        wire.TagCount(1);
        var tag = wire.BeginTag(WriterTag);
        wire.Int8((sbyte)append.Origin);
        wire.OptionalText(append.TransactionalId);
        wire.EndTag(tag);
    }

    /// <summary>An older broker sends no origin. Its batches have passed the checks that it knows, so no rule refuses them here.</summary>
    public static AppendBatch ReadAppend(ref WireReader wire)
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
