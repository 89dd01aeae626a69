using ActorBroker.Gateway.Remoting;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit;
using static ActorBroker.Gateway.Remoting.AkkaFrames;
using static ActorBroker.Tests.Actors.Gateway.RawPeer;

namespace ActorBroker.Tests.Actors.Gateway;

public sealed class AkkaAllowListTests
{
    private readonly PeerPaths _paths = new(slot: 3, id: 1);
    private readonly AkkaAllowList _list;

    public AkkaAllowListTests() => Admit(_list = new(_paths, uid: 5), Hello);

    [Fact]
    public void Akka_gets_no_byte_of_a_message_that_is_not_on_the_list()
    {
        foreach (var (kind, frame) in Hostile)
        {
            if (Admit(_list, frame).ToAkka is not { } passed) continue;
            var payload = EnvelopeOf(passed).Payload;
            Assert.True(payload.Is(GatewaySerializer.Id, Encoded.Foreign) || payload.Is(GatewaySerializer.Id, Encoded.Misdirected), kind);
            Assert.True(passed.AsSpan().IndexOf("secret"u8) < 0, kind);
        }
    }

    [Fact]
    [Trait("Category", "Property")]
    public void Whatever_a_peer_sends_Akka_gets_only_encoded_messages_for_the_actor_of_its_connection()
    {
        var random = new Random(1);
        byte[][] frames = [.. Hostile.Values.Append(Tell(new InitProducer())).Append(Hello).Select(frame => frame[SizeBytes..])];
        var cases = CaseCounts.FuzzCases(10_000, 1_000_000);
        for (var i = 0; i < cases; i++)
        {
            var frame = Damaged(random.GetItems(frames, 1)[0], random.GetItems(frames, 1)[0], random);
            var passed = (byte[]?)null;
            if (Record.Exception(() => passed = _list.Admit(frame).ToAkka) is { } refusal) Assert.IsType<WireException>(refusal);
            if (passed is null) continue;
            var envelope = EnvelopeOf(passed);
            Assert.Equal((GatewaySerializer.Id, Envelope.NoSequence), (envelope.Payload.Serializer, envelope.Sequence));
            Assert.Equal(_paths.Actor, envelope.Recipient);
            Assert.True(envelope.Sender.IsEmpty || _paths.ToOuter(envelope.Sender) is not null);
        }
    }

    [Fact]
    public void An_answer_comes_from_the_dialled_address_and_reaches_no_later_connection_with_the_same_slot()
    {
        var sender = EnvelopeOf(Admit(_list, Tell(new InitProducer())).ToAkka!).Sender;
        var answer = Message(sender, new([1], GatewaySerializer.Id, "a"u8), _paths.Actor)[SizeBytes..];
        var sent = EnvelopeOf(_list.Readdress(answer)!);
        Assert.Equal(Utf8(Sender), sent.Recipient);
        Assert.Equal(Utf8(RawPeer.Gateway), sent.Sender);
        Assert.Null(new AkkaAllowList(new(slot: 3, id: 11), uid: 6).Readdress(answer));
    }

    [Fact]
    public void The_empty_acknowledgement_of_a_peer_that_connects_again_is_admitted_alone_and_before_a_message()
    {
        Assert.Equal(default, Admit(_list, Acknowledgement(ulong.MaxValue)));
        var acknowledgement = new ProtobufFields(Acknowledgement(ulong.MaxValue).AsSpan(SizeBytes)).Bytes(1);
        var envelope = new ProtobufFields(Tell(new InitProducer()).AsSpan(SizeBytes)).Bytes(1);
        Assert.NotNull(_list.Admit(Field(1, [.. acknowledgement, .. envelope])).ToAkka);
    }

    [Fact]
    public void A_connection_begins_with_one_handshake()
    {
        Assert.Throws<WireException>(() => Admit(_list, Hello));
        foreach (var frame in new[] { Tell(new InitProducer()), Command(Heartbeat), Handshake("no name", "h", 1, "tcp", 1) })
            Assert.Throws<WireException>(() => Admit(new(_paths, uid: 5), frame));
    }

    private static Admission Admit(AkkaAllowList list, byte[] frame) => list.Admit(frame.AsSpan(SizeBytes));

    private static Envelope EnvelopeOf(byte[] frame) => new(new ProtobufFields(frame.AsSpan(SizeBytes)).Message(1).Message(2));
}
