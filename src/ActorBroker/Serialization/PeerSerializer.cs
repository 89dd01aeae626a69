using System.Runtime.Serialization;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Serialization;

/// <summary>A serializer of messages between brokers, whose versions differ during an upgrade.</summary>
internal abstract class PeerSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <exception cref="SerializationException">A newer broker has sent the message. Akka.Remote logs and drops it. After an exception of
    /// another type it would end the association, and lose all other messages from that broker too.</exception>
    public sealed override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            var wire = new WireReader(bytes.AsSpan());
            return Read(ref wire, manifest);
        }
        catch (WireException e)
        {
            throw new SerializationException(e.Message, e);
        }
    }

    /// <exception cref="WireException">This broker can't read the message.</exception>
    protected abstract object Read(ref WireReader wire, string manifest);
}
