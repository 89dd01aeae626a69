using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using static ActorBroker.Protocol.Actors.Session;

namespace ActorBroker.Protocol.Actors;

/// <summary>Serializes the messages of <see cref="Session"/>. Each one ends with tagged fields as in Kafka's protocol (KIP-482), of which a
/// program skips those that it does not know.</summary>
public sealed class SessionSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    private const bool Flexible = true;

    internal const int Id = 9204;

    internal const string OpenName = "o";
    internal const string OpenedName = "O";
    internal const string RefusedName = "R";

    /// <summary>Binds the messages to this serializer.</summary>
    public static Config Config { get; } = ConfigurationFactory.ParseString(
        $$"""
        akka.actor {
          serializers.actorbroker-session = "{{typeof(SessionSerializer).AssemblyQualifiedName}}"
          serialization-bindings."{{typeof(IMessage).AssemblyQualifiedName}}" = actorbroker-session
        }
        """);

    public override int Identifier => Id;

    public override string Manifest(object o) => o switch
    {
        Open => OpenName,
        Opened => OpenedName,
        Refused => RefusedName,
        _ => throw new ArgumentException($"{o.GetType()} is no message of a session.", nameof(o)),
    };

    public override byte[] ToBinary(object obj)
    {
        using var wire = new WireWriter(64);
        switch (obj)
        {
            case Open m:
                wire.Int32(m.Id);
                wire.Int16(m.MinVersion);
                wire.Int16(m.MaxVersion);
                wire.String(m.Host, Flexible);
                wire.Int32(m.WindowBytes);
                break;
            case Opened m:
                wire.Int32(m.Id);
                wire.Int16(m.Version);
                wire.Int32(m.WindowBytes);
                break;
            case Refused m:
                wire.Int32(m.Id);
                wire.ErrorCode(m.Error);
                wire.String(m.Reason, Flexible);
                break;
            default: throw new ArgumentException($"{obj.GetType()} is no message of a session.", nameof(obj));
        }
        wire.UnsignedVarint(0); // No tagged fields.
        return wire.WrittenSpan.ToArray();
    }

    /// <inheritdoc cref="Read"/>
    public override object FromBinary(byte[] bytes, string manifest) => Read(bytes, manifest);

    /// <exception cref="WireException">The bytes are no such message.</exception>
    internal static IMessage Read(ReadOnlySpan<byte> bytes, string manifest)
    {
        var wire = new WireReader(bytes);
        IMessage message = manifest switch
        {
            OpenName => new Open(wire.Int32(), wire.Int16(), wire.Int16(), wire.String(Flexible), wire.Int32()),
            OpenedName => new Opened(wire.Int32(), wire.Int16(), wire.Int32()),
            RefusedName => new Refused(wire.Int32(), wire.ErrorCode(), wire.String(Flexible)),
            _ => throw new WireException($"A session has no message '{manifest}'."),
        };
        wire.SkipTags();
        return message;
    }
}
