using ActorBroker.Journal.Format;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Journal.Frames;

/// <summary>Names the segment for which a frames file was written. Its envelope has no salt, so unlike the frames, it tells a file of
/// another log from a corrupt one.</summary>
/// <param name="Salt">The salt of the segment's other envelopes. A deleted topic's successor has the same salts.</param>
/// <param name="TopicId">None if it was unknown.</param>
internal readonly record struct SegmentLabel(uint Salt, TopicId TopicId)
{
    /// <summary>The position in the file's first slot, after the flushed mark.</summary>
    public const int Position = 64;

    /// <returns>Null if the slot has no intact label.</returns>
    public static SegmentLabel? Read(ReadOnlySpan<byte> slot)
    {
        if (!Envelope.TryOpen(slot[Position..], EnvelopeKind.SegmentLabel, salt: 0, out var content)) return null;
        var wire = new WireReader(content);
        return new((uint)wire.Int32(), wire.TopicId());
    }

    public bool Conflicts(SegmentLabel other) =>
        Salt != other.Salt || (TopicId != other.TopicId && !TopicId.IsNone && !other.TopicId.IsNone);

    public byte[] ToBytes()
    {
        var (salt, topic) = this;
        return Envelope.Wrap(EnvelopeKind.SegmentLabel, salt: 0, wire =>
        {
            wire.Int32((int)salt);
            wire.TopicId(topic);
        });
    }
}
