using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Controller.Codecs.WireLists;

namespace ActorBroker.Serialization;

/// <summary>How brokers write and read one type of message.</summary>
internal abstract record MessageCodec(string Manifest, Type Type)
{
    /// <summary>The codec itself writes and reads the tagged fields at the message's end, because the message has some.</summary>
    public bool HasOwnTags { get; init; }

    public abstract void Write(WireWriter wire, object message);

    public abstract object Read(ref WireReader wire);
}

/// <inheritdoc cref="MessageCodec"/>
/// <param name="Manifest">Identifies the type between brokers, so it never changes.</param>
internal sealed record MessageCodec<T>(string Manifest, Action<WireWriter, T> WriteFields, ReadItem<T> ReadFields)
    : MessageCodec(Manifest, typeof(T))
    where T : class
{
    public override void Write(WireWriter wire, object message) => WriteFields(wire, (T)message);

    public override object Read(ref WireReader wire) => ReadFields(ref wire);
}
