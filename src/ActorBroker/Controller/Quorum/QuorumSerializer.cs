using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Serialization;
using Akka.Actor;

namespace ActorBroker.Controller.Quorum;

/// <summary>Serializes the messages between candidates and voters. Bound to their types in reference.conf.</summary>
internal sealed class QuorumSerializer(ExtendedActorSystem system) : PeerSerializer(system)
{
    private const string Request = "request:";
    private const string Answer = "answer:";

    public override int Identifier => 9203;

    public override string Manifest(object o) => o switch
    {
        QuorumRequest request => Request + QuorumCodec.KindOf(request),
        QuorumAnswer answer => Answer + QuorumCodec.KindOf(answer),
        _ => throw new ArgumentException($"{o.GetType()} is no message between candidates and voters.", nameof(o)),
    };

    public override byte[] ToBinary(object obj)
    {
        using var wire = new WireWriter();
        switch (obj)
        {
            case QuorumRequest request: QuorumCodec.Write(wire, request); break;
            case QuorumAnswer answer: QuorumCodec.Write(wire, answer); break;
            default: throw new ArgumentException($"{obj.GetType()} is no message between candidates and voters.", nameof(obj));
        }
        return wire.WrittenSpan.ToArray();
    }

    protected override object Read(ref WireReader wire, string manifest)
    {
        if (manifest.StartsWith(Request, StringComparison.Ordinal))
            return QuorumCodec.ReadRequest(manifest[Request.Length..], ref wire);
        if (manifest.StartsWith(Answer, StringComparison.Ordinal))
            return QuorumCodec.ReadAnswer(manifest[Answer.Length..], ref wire);
        throw new WireException($"{manifest} is newer than this broker.");
    }
}
