using ActorBroker.Protocol.Actors;
using ActorBroker.Protocol.Kafka;
using Google.Protobuf;
using static ActorBroker.ActorTests.Remote.AkkaFrames;

namespace ActorBroker.ActorTests.Remote;

public sealed class AkkaAllowListTests
{
    private const string Client = "client";

    private static readonly int Cases = Environment.GetEnvironmentVariable("ACTORBROKER_LONG_TESTS") == "1" ? 1_000_000 : 20_000;

    [Fact]
    public void A_broker_admits_a_handshake_heartbeats_and_the_request_for_a_session()
    {
        var list = OfBroker();
        list.Admit(Heartbeat);
        list.Admit(Message(Client, Open));
        list.Admit(Container(NothingReceived));
        list.Admit(Container(NothingReceived, Envelope(Client, Open)));
        list.Admit(Message(Client, Open, to: "akka.tcp://actorbroker@[::1]:1/user/gateway#7"));
    }

    [Fact]
    public void A_broker_refuses_all_other_frames() =>
        Assert.Empty(Hostile(Client).Where(frame => Admits(OfBroker(), frame.Value)).Select(frame => frame.Key));

    [Fact]
    public void A_client_admits_only_the_answers_of_the_gateway()
    {
        const string own = $"akka.tcp://{Client}@h:1/user/sessions#1";
        var list = new AkkaAllowList(Client);
        list.Admit(Handshake(Session.SystemName));
        Assert.True(Admits(list, Message(Session.SystemName, Payload(SessionSerializer.Id, "O", new byte[11]), own)));
        Assert.False(Admits(list, Message(Session.SystemName, Payload(Json, "", "{}"u8.ToArray()), own)));
        Assert.False(Admits(list, Message(Session.SystemName, Payload(Misc, "K", []), own)));
        Assert.False(Admits(list, Message(Session.SystemName, Open, own)));
    }

    [Theory]
    [InlineData("actorbroker")]
    [InlineData("a@b")]
    [InlineData("")]
    public void A_client_can_not_have_any_name(string name) =>
        Assert.Throws<WireException>(() => new AkkaAllowList(Session.SystemName).AdmitName(name));

    [Fact]
    public void The_handshake_comes_first_and_has_the_name_of_the_client_and_a_valid_address()
    {
        var list = new AkkaAllowList(Session.SystemName);
        Assert.False(Admits(list, Handshake(Client)));
        list.AdmitName(Client);
        Assert.False(Admits(list, Message(Client, Open)));
        Assert.False(Admits(list, Handshake("victim")));
        Assert.False(Admits(list, Handshake(Client, host: "h:1/user/a#\n")));
        Assert.True(Admits(list, Handshake(Client)));
    }

    /// <summary>The list throws only its own exception, and protobuf's parser finds only the allowed message in a frame that it
    /// admits.</summary>
    [Fact]
    public void Damaged_frames_are_refused_or_harmless()
    {
        var (random, list, messages) = (new Random(1), OfBroker(), 0);
        byte[][] hostile = [.. Hostile(Client).Values];
        for (var i = 0; i < Cases; i++)
        {
            var other = hostile[random.Next(hostile.Length)];
            var frame = Damaged(i % 2 == 0 ? Message(Client, Open) : other, other, random);
            if (!Admits(list, frame) || Merged(Merged(frame, 1), 2) is not { Length: > 0 } envelope) continue;
            var payload = Fields(Merged(envelope, 2)).ToList();
            Assert.Equal(SessionSerializer.Id, payload.Last(field => field.Number == 2).Value);
            Assert.Equal("o"u8.ToArray(), payload.Last(field => field.Number == 3).Value);
            messages++;
        }
        Assert.InRange(messages, Cases / 100, Cases / 2);
    }

    private static AkkaAllowList OfBroker()
    {
        var list = new AkkaAllowList(Session.SystemName);
        list.AdmitName(Client);
        list.Admit(Handshake(Client));
        return list;
    }

    private static bool Admits(AkkaAllowList list, byte[] frame)
    {
        try
        {
            list.Admit(frame);
            return true;
        }
        catch (WireException)
        {
            return false;
        }
    }

    /// <summary>Protobuf reads repeated messages as the concatenation of their bytes.</summary>
    private static byte[] Merged(byte[] message, int number) =>
        [.. Fields(message).Where(field => field.Number == number).SelectMany(field => (byte[])field.Value)];

    private static IEnumerable<(int Number, object Value)> Fields(byte[] message)
    {
        using var input = new CodedInputStream(message);
        while (input.ReadTag() is var tag and not 0)
        {
            yield return (WireFormat.GetTagFieldNumber(tag), WireFormat.GetTagWireType(tag) switch
            {
                WireFormat.WireType.Varint => input.ReadInt32(),
                WireFormat.WireType.Fixed64 => input.ReadFixed64(),
                _ => input.ReadBytes().ToByteArray(),
            });
        }
    }
}
