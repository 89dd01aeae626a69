using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.MetadataSync;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Metadata;

/// <summary>A broker receives the metadata from a controller whose messages may be lost.</summary>
public class MetadataFollowerTests : TestKit
{
    private static readonly BrokerId Broker = new(3);

    private readonly TestProbe _controller;
    private readonly TestProbe _metadata;
    private readonly List<MetadataImage> _first = [];
    private readonly List<string> _refusals = [];

    public MetadataFollowerTests() : base("akka.test.single-expect-default = 30s")
    {
        _controller = CreateTestProbe();
        _metadata = CreateTestProbe();
    }

    [Fact]
    public void A_broker_sends_heartbeats_from_the_start_and_forwards_each_image()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        Assert.Equal(new BrokerHeartbeat(Broker, 7, 0, 0, HasGap: false) { Versions = MetadataVersions.Supported },
            _controller.ExpectMsg<BrokerHeartbeat>());
        follower.Tell(new BrokerHeartbeatResponse(0), _controller);
        Assert.Equal(0, _metadata.ExpectMsg<MetadataActor.Newest>().Image.Version);
        Assert.Single(_first);
        follower.Tell(Delta(0, Topic(1), Topic(2)), _controller);
        Assert.Equal(2, _metadata.ExpectMsg<MetadataActor.Newest>().Image.Version);
        follower.Tell(Delta(1, Topic(2), Topic(3)), _controller);
        Assert.Equal(3, _metadata.ExpectMsg<MetadataActor.Newest>().Image.Version);
        follower.Tell(Delta(0, Topic(1)), _controller); // Late.
        _metadata.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        Assert.Single(_first);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void The_first_image_has_all_parts_of_the_metadata(bool isSnapshot)
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        for (var i = 0; i < 2; i++)
        {
            follower.Tell(isSnapshot ? new MetadataSnapshotPart(2, i, 2, [Topic(i + 1)]) : Delta(i, Topic(i + 1)), _controller);
            follower.Tell(new BrokerHeartbeatResponse(2), _controller);
        }
        follower.Tell(new Ping(0), TestActor);
        ExpectMsg<Pong>();
        Assert.Equal(2, Assert.Single(_first).Topics.Count);
    }

    /// <summary>With an empty first image, the broker would report a lost journal instead of its old release.</summary>
    [Fact]
    public void A_refusal_is_reported_and_is_no_first_image()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        follower.Tell(new BrokerHeartbeatResponse(0) { Refusal = "too old" }, _controller);
        follower.Tell(new Ping(0), TestActor);
        ExpectMsg<Pong>();
        Assert.Equal(["too old"], _refusals);
        Assert.Empty(_first);
    }

    [Fact]
    public void A_gap_is_reported_once()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        _controller.ExpectMsg<BrokerHeartbeat>();
        follower.Tell(Delta(1, Topic(2)), _controller);
        follower.Tell(Delta(2, Topic(3)), _controller);
        Assert.Equal(new BrokerHeartbeat(Broker, 7, 0, 0, HasGap: true) { Versions = MetadataVersions.Supported },
            _controller.ExpectMsg<BrokerHeartbeat>());
        _controller.ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        follower.Tell(Delta(0, Topic(1), Topic(2), Topic(3)), _controller);
        Assert.Equal(3, _metadata.ExpectMsg<MetadataActor.Newest>().Image.Version);
    }

    [Fact]
    public void Heartbeats_have_the_received_and_the_published_version()
    {
        var follower = Start(TimeSpan.FromMilliseconds(20));
        follower.Tell(Delta(0, Topic(1)), _controller);
        _controller.FishForMessage<BrokerHeartbeat>(heartbeat => heartbeat.Version == 1);
        follower.Tell(MetadataImage.Empty.Apply(Topic(1)));
        _controller.FishForMessage<BrokerHeartbeat>(heartbeat => heartbeat.PublishedVersion == 1);
    }

    [Fact]
    public void A_fenced_broker_reports_a_published_image_at_once()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        _controller.ExpectMsg<BrokerHeartbeat>();
        follower.Tell(MetadataImage.Empty.Apply(Registered(incarnation: 7, fenced: true)));
        Assert.Equal(1, _controller.ExpectMsg<BrokerHeartbeat>().PublishedVersion);
    }

    [Fact]
    public void A_broker_detects_that_another_process_has_registered_with_its_id()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        follower.Tell(Delta(0, Registered(incarnation: 6), Registered(incarnation: 7)), _controller);
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
        follower.Tell(Delta(2, Registered(incarnation: 8)), _controller);
        ExpectMsg("replaced");
    }

    [Fact]
    public void A_broker_learns_that_it_was_unregistered()
    {
        var follower = Start(TimeSpan.FromHours(1));
        follower.Tell(Delta(0, Registered(incarnation: 7)), _controller);
        follower.Tell(Delta(1, new MetadataEvent.BrokerUnregistered(Broker)), _controller);
        ExpectMsg("unregistered");
    }

    [Fact]
    public void After_a_pause_a_broker_does_not_serve_until_the_controller_answers_a_later_heartbeat()
    {
        var clock = new TestClock();
        var lease = new ServingLease(Broker, TimeSpan.FromSeconds(3), clock);
        var other = CreateTestProbe();
        var follower = Start(TimeSpan.FromMilliseconds(20), lease, other);
        var first = _controller.ExpectMsg<BrokerHeartbeat>();
        var image = MetadataImage.Empty.Apply(Registered(incarnation: 7)).Apply(Other());
        follower.Tell(image);
        follower.Tell(new BrokerHeartbeatResponse(2) { SentAt = first.SentAt }, Remote());
        AwaitAssert(() => Assert.True(lease.IsHeld));

        clock.Now += TimeSpan.FromSeconds(15);
        Assert.False(lease.IsHeld); // Before the follower checks it.
        follower.Tell(new BrokerHeartbeatResponse(2) { SentAt = first.SentAt }, Remote()); // This response arrived during the pause.
        var ping = other.FishForMessage<Ping>(p => p.SentAt >= lease.Now.Ticks);
        follower.Tell(new Pong(new BrokerId(4), ping.SentAt, 2), other);
        var later = _controller.FishForMessage<BrokerHeartbeat>(h => h.SentAt >= lease.Now.Ticks);
        Assert.False(lease.IsHeld);
        ExpectMsg("lease ended");
        follower.Tell(new BrokerHeartbeatResponse(2) { SentAt = later.SentAt }, Remote());
        AwaitAssert(() => Assert.True(lease.IsHeld));
        ExpectNoMsg(TimeSpan.FromMilliseconds(50));
    }

    [Fact]
    public void A_broker_answers_pings()
    {
        var follower = Start(TimeSpan.FromMinutes(5));
        follower.Tell(Delta(0, Topic(1)), _controller);
        follower.Tell(new Ping(77), TestActor);
        ExpectMsg(new Pong(Broker, 77, 1));
    }

    private sealed class TestClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }

    /// <summary>An actor on another node.</summary>
    private IActorRef Remote() => ((ExtendedActorSystem)Sys).Provider.ResolveActorRef("akka.tcp://actorbroker@127.0.0.2:1/user/controller");

    private static MetadataEvent Other() => new MetadataEvent.BrokerRegistered(new BrokerImage(new BrokerId(4), 1, [], null));

    private IActorRef Start(TimeSpan interval, ServingLease? lease = null, params ICanTell[] others)
    {
        var follower = Sys.ActorOf(MetadataFollower.Props(new FollowerParts(
            Broker, 7, _controller, _metadata, interval, _first.Add, _ => TestActor.Tell("replaced"),
            NullLogger.Instance)
        {
            Lease = lease ?? ServingLease.Always,
            LeaseEnded = () => TestActor.Tell("lease ended"),
            Unregistered = () => TestActor.Tell("unregistered"),
            Refused = _refusals.Add,
            Others = () => others,
        }));
        _metadata.ExpectMsg<MetadataActor.Subscribe>();
        return follower;
    }

    private static MetadataDelta Delta(long from, params MetadataEvent[] events) => new(from, [.. events]);

    private static MetadataEvent Topic(int id) =>
        new MetadataEvent.TopicCreated(new TopicImage($"t{id}", new TopicId((UInt128)id), [PartitionImage.New(0, [Broker])]));

    private static MetadataEvent Registered(UInt128 incarnation, bool fenced = false) => new MetadataEvent.BrokerRegistered(
        new BrokerImage(Broker, 1, [], null) { Incarnation = incarnation, IsFenced = fenced });
}
