using ActorBroker.Messages;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Gateway.Remoting;

/// <summary>A message in the encoding of <see cref="GatewaySerializer"/>, or a notice of the <see cref="AkkaAllowList"/>.</summary>
/// <remarks>The connection's actor decodes and encodes messages itself. So it can answer a damaged request, and knows the size of an answer
/// before Akka.Remote sends it.</remarks>
internal sealed record Encoded(string Manifest, byte[] Bytes)
{
    /// <summary>An empty record has 13 bytes in a request and an empty header 8, but each becomes several objects.</summary>
    private const int MessageCost = 512, RecordCost = 200, HeaderCost = 128, MaxGrowth = 16;

    /// <summary>The peer has sent a message of another serializer.</summary>
    public static ReadOnlySpan<byte> Foreign => "!foreign"u8;

    /// <summary>The peer has sent a message to an actor other than the gateway.</summary>
    public static ReadOnlySpan<byte> Misdirected => "!misdirected"u8;

    /// <summary>An actor of the peer has answered Identify, whose id is in the bytes.</summary>
    public static ReadOnlySpan<byte> Alive => "!alive"u8;

    /// <summary>The peer has answered Identify for an actor that has ended.</summary>
    public static ReadOnlySpan<byte> Gone => "!gone"u8;

    /// <summary>The connection has ended, and no message follows.</summary>
    public static ReadOnlySpan<byte> Closed => "!closed"u8;

    /// <summary>The memory that a received message is charged with until it is answered, in bytes. It assumes the worst content.</summary>
    public int Cost => CostOf(Bytes.Length);

    public static int CostOf(int contentBytes) => MessageCost + (MaxGrowth * contentBytes);

    /// <summary>Returns the lower cost that applies when the message is decoded, and its records and headers can be counted.</summary>
    public int CostAs(Produce request)
    {
        var cost = MessageCost + Bytes.Length;
        for (var i = 0; i < request.Records.Count; i++) cost += RecordCost + (HeaderCost * request.Records[i].Headers.Count);
        return Math.Min(cost, Cost);
    }

    public bool Is(ReadOnlySpan<byte> notice) => System.Text.Ascii.Equals(notice, Manifest);
}

/// <summary>Replaces <see cref="GatewaySerializer"/> in the gateway's actor system. It is configured in reference.conf.</summary>
internal sealed class EncodedSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public override int Identifier => GatewaySerializer.Id;

    public override string Manifest(object o) => ((Encoded)o).Manifest;

    public override byte[] ToBinary(object obj) => ((Encoded)obj).Bytes;

    public override object FromBinary(byte[] bytes, string manifest) => new Encoded(manifest, bytes);
}
