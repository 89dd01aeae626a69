using System.Runtime.Serialization;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Controller.Quorum;
using ActorBroker.Core.Membership;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Membership;
using ActorBroker.Protocol;
using Akka.Serialization;
using Akka.TestKit.Xunit2;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary>Each message between brokers has a serializer, and is equal after a round trip.</summary>
public class SerializerTests() : TestKit(Reference.Document.Akka)
{
    [Fact]
    public void Commands_and_responses_are_equal_after_a_round_trip()
    {
        var command = new ControllerCommand.RegisterBroker(new BrokerId(1), [], "r", "c", 9, 8, IsFenced: true);
        var request = Assert.IsType<Request>(Again<ControllerSerializer>(new Request(UInt128.MaxValue - 1, 3, command)));
        Assert.Equal((UInt128.MaxValue - 1, 3), (request.Incarnation, request.Number));
        Assert.Equal(
            command with { Endpoints = default },
            (ControllerCommand.RegisterBroker)request.Command with { Endpoints = default });
        Assert.Equal(
            new Response(3, new ControllerCommand.AllocateProducerIds.Answer(5, 6), 7),
            Again<ControllerSerializer>(new Response(3, new ControllerCommand.AllocateProducerIds.Answer(5, 6), 7)));
        Assert.Equal(new Failed(4, "why"), Again<ControllerSerializer>(new Failed(4, "why")));
    }

    [Fact]
    public void Heartbeats_and_metadata_are_equal_after_a_round_trip()
    {
        var heartbeat = new BrokerHeartbeat(new BrokerId(2), 7, 3, 2, HasGap: true) { SentAt = 11, Versions = MetadataVersions.Supported };
        Assert.Equal(heartbeat, Again<ControllerSerializer>(heartbeat));
        Assert.Equal(new ControllerElected(new Epoch(8)), Again<ControllerSerializer>(new ControllerElected(new Epoch(8))));
        var response = new BrokerHeartbeatResponse(8) { SentAt = 11 };
        Assert.Equal(response, Again<ControllerSerializer>(response));
        Assert.Equal(response with { Refusal = "old" }, Again<ControllerSerializer>(response with { Refusal = "old" }));
        Assert.Equal(new Ping(12), Again<ControllerSerializer>(new Ping(12)));
        var pong = new Pong(new BrokerId(2), 12, 8);
        Assert.Equal(pong, Again<ControllerSerializer>(pong));
        var node = new NodeReport(5, NodeStatus.Joining, TimeSpan.FromSeconds(3), [5, 6], HasFixedPort: false);
        Assert.Equivalent(
            node, Assert.IsType<BrokerHeartbeat>(Again<ControllerSerializer>(heartbeat with { Node = node })).Node, strict: true);
        var orders = new NodeOrders(NodeStep.Join, ["a"], [new(new(1), "a", 6)], IsAnyoneWaiting: true);
        Assert.Equivalent(
            orders, Assert.IsType<BrokerHeartbeatResponse>(Again<ControllerSerializer>(response with { Orders = orders }))
                .Orders, strict: true);
        object[] plain =
        [
            new ControllerElected(new Epoch(8)) { Broker = new(2), ClusterId = "c" },
            new FindController(new(3), ControllerVisibility.Campaigns, "c"),
            new FoundController(new(3), ControllerVisibility.Follows, "a", "c"),
        ];
        Assert.All(plain, message => Assert.Equal(message, Again<ControllerSerializer>(message)));
        MetadataEvent[] events = [new MetadataEvent.ClusterCreated("c"), new MetadataEvent.TopicDeleted(new TopicId(3))];
        var delta = Assert.IsType<MetadataDelta>(Again<ControllerSerializer>(new MetadataDelta(5, [.. events])));
        Assert.Equal(5, delta.From);
        Assert.Equal(events, delta.Events);
        var part = Assert.IsType<MetadataSnapshotPart>(
            Again<ControllerSerializer>(new MetadataSnapshotPart(9, 1, 2, [.. events])));
        Assert.Equal((9, 1, 2), (part.Version, part.Index, part.Count));
        Assert.Equal(events, part.Events);
    }

    [Fact]
    public void Requests_to_voters_and_their_answers_are_equal_after_a_round_trip()
    {
        var from = new CandidateId(new BrokerId(1), 77);
        var vote = new QuorumRequest.Vote(from, new Epoch(3), 4);
        Assert.Equal(vote, Again<QuorumSerializer>(vote));
        var append = new QuorumRequest.Append(
            from, new Epoch(3), 5, 7, new Offset(6), Epoch.Zero,
            [new QuorumEntry(new Epoch(2), new byte[] { 1, 2 })], new Offset(6));
        var entry = Assert.IsType<QuorumRequest.Append>(Again<QuorumSerializer>(append)).Entries.Single();
        Assert.Equal((new Epoch(2), "0102"), (entry.Epoch, Convert.ToHexString(entry.Events.Span)));
        var voter = new VoterInfo(new BrokerId(2), 5, 7, true, new Offset(9));
        var refused = new QuorumResponse.Refused(voter, new Epoch(3), 4, new Epoch(8), from);
        Assert.Equal(refused, Again<QuorumSerializer>(refused));
    }

    /// <summary>Only after this exception does Akka.Remote keep the association.</summary>
    [Fact]
    public void Messages_of_a_later_version_are_refused()
    {
        var serializer = (SerializerWithStringManifest)Sys.Serialization.FindSerializerForType(typeof(BrokerHeartbeatResponse));
        Assert.Throws<SerializationException>(() => serializer.FromBinary([0, 0], "gossip"));
        Assert.Throws<SerializationException>(() => serializer.FromBinary([0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0], "heartbeat-response"));
        serializer = (SerializerWithStringManifest)Sys.Serialization.FindSerializerForType(typeof(QuorumResponse.Refused));
        Assert.Throws<SerializationException>(() => serializer.FromBinary([0, 0], "gossip"));
    }

    [Fact]
    public void A_message_without_a_serializer_is_refused_and_not_sent_as_json()
    {
        var serializer = Sys.Serialization.FindSerializerForType(typeof(ControllerActor.Absent));
        Assert.Throws<SerializationException>(() => serializer.ToBinary(new Version(1, 2)));
        Assert.Throws<SerializationException>(() => Sys.Serialization.Deserialize("""{"$type":"System.Version"}"""u8.ToArray(), 1, ""));
    }

    private object Again<TSerializer>(object message)
    {
        var serializer = Assert.IsType<TSerializer>(Sys.Serialization.FindSerializerFor(message)) as SerializerWithStringManifest;
        Assert.True(serializer!.Identifier > 100);
        return Sys.Serialization.Deserialize(serializer.ToBinary(message), serializer.Identifier, serializer.Manifest(message));
    }
}
