using System.Runtime.Serialization;
using ActorBroker.Messages.Wire;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Messages;

/// <summary>Serializes each <see cref="IGatewayMessage"/>. Applications only need <see cref="Config"/>.</summary>
/// <remarks>
/// Each request carries this system's <c>maximum-frame-size</c> so that the gateway never sends a larger message. Akka.Remote would
/// silently drop an oversized request, so the serializer sends only its ID and size, and the gateway rejects it.
/// </remarks>
public sealed class GatewaySerializer : SerializerWithStringManifest
{
    internal const int Id = 9205;

    private readonly Lazy<int> _frameBytes;

    /// <summary>Creates the serializer. Akka calls this constructor.</summary>
    public GatewaySerializer(ExtendedActorSystem system) : base(system) => _frameBytes = new(() => FrameBytesOf(system.Settings.Config));

    /// <summary>The package's reference.conf, for <c>config.WithFallback(GatewaySerializer.Config)</c>.</summary>
    public static Config Config { get; } = ConfigurationFactory.FromResource("reference.conf", typeof(GatewaySerializer).Assembly);

    public override int Identifier => Id;

    public override string Manifest(object o) => MessageCodec.ManifestOf(o);

    public override byte[] ToBinary(object obj) => obj is Request request
        ? MessageCodec.WriteRequest(request, _frameBytes.Value)
        : MessageCodec.WriteEvent((IGatewayMessage)obj);

    /// <exception cref="SerializationException">The message is corrupt or uses a newer format version.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        try
        {
            return MessageCodec.IsEvent(manifest)
                ? MessageCodec.ReadEvent(manifest, bytes)
                : MessageCodec.ReadRequest(manifest, bytes, out _);
        }
        catch (GatewayException e)
        {
            throw new SerializationException(e.Message, e);
        }
    }

    private static int FrameBytesOf(Config config)
    {
        var transport = config.GetStringList("akka.remote.enabled-transports", []) is [var first, ..] ? first : "akka.remote.dot-netty.tcp";
        return Frames.Limit(config.GetByteSize($"{transport}.maximum-frame-size", null) ?? Frames.DefaultBytes);
    }
}
