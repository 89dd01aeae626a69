using System.Collections.Frozen;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;

namespace ActorBroker.Serialization;

/// <summary>Serializes messages between brokers. Each ends with tagged fields as in Kafka's protocol (KIP-482), of which a broker skips those that
/// it does not know. Bound to their types in reference.conf.</summary>
/// <param name="identifier">Identifies the serializer between brokers, so it never changes.</param>
internal abstract class MessageSerializer(ExtendedActorSystem system, int identifier, MessageCodec[] codecs) : PeerSerializer(system)
{
    private const short Version = 0;

    private readonly FrozenDictionary<Type, MessageCodec> _byType = codecs.ToFrozenDictionary(codec => codec.Type);
    private readonly FrozenDictionary<string, MessageCodec> _byManifest = codecs.ToFrozenDictionary(codec => codec.Manifest);

    public override int Identifier => identifier;

    public override string Manifest(object o) => _byType[o.GetType()].Manifest;

    public override byte[] ToBinary(object obj)
    {
        using var wire = new WireWriter();
        wire.Int16(Version);
        var codec = _byType[obj.GetType()];
        codec.Write(wire, obj);
        if (!codec.HasOwnTags) wire.NoTags();
        return wire.WrittenSpan.ToArray();
    }

    protected override object Read(ref WireReader wire, string manifest)
    {
        if (wire.Int16() is not Version and var version)
            throw new WireException($"Version {version} of {manifest} is newer than this broker.");
        if (!_byManifest.TryGetValue(manifest, out var codec)) throw new WireException($"{manifest} is newer than this broker.");
        var message = codec.Read(ref wire);
        if (!codec.HasOwnTags) wire.SkipTags();
        return message;
    }
}
