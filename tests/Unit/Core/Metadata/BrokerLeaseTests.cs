using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Controller;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Metadata;

/// <summary>The lease of a broker ends when its process was paused or the other brokers are unreachable. All other brokers keep their
/// leases.</summary>
public class BrokerLeaseTests
{
    private static readonly BrokerId Self = new(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    [Fact]
    public void The_lease_begins_when_the_broker_has_published_the_controllers_version()
    {
        var lease = new BrokerLease(Limit, Voters(3));
        Assert.False(lease.IsHeld(At(0)));
        lease.ControllerAnswered(At(1), version: 3, isHere: false, At(1.1));
        Assert.False(lease.IsHeld(At(1.1)));
        lease.Published(Brokers(3), Self, At(1.5));
        Assert.Equal(At(3), lease.HeldUntil); // From the time of the request.
    }

    [Fact]
    public void The_controllers_answers_renew_the_lease_even_if_the_broker_has_older_metadata()
    {
        var lease = Held(brokers: 3, at: At(0));
        lease.ControllerAnswered(At(1), version: 99, isHere: false, At(1.2));
        Assert.True(lease.IsHeld(At(3)));
        Assert.False(lease.IsHeld(At(3.1)));
    }

    [Fact]
    public void Only_a_recent_answer_of_the_controller_whose_metadata_are_published_confirms_the_broker()
    {
        var lease = Held(brokers: 3, at: At(0));
        lease.BrokerAnswered(new(2), At(0.5), version: 3, At(0.5));
        Assert.Equal((At(2.5), At(1)), (lease.HeldUntil, lease.ConfirmedUntil));
        lease.ControllerAnswered(At(1), version: 3, isHere: false, At(1.1));
        lease.ControllerAnswered(At(1.5), version: 4, isHere: false, At(1.6));
        Assert.Equal(At(2), lease.ConfirmedUntil);
    }

    [Fact]
    public void After_a_pause_only_an_answer_to_a_later_request_counts()
    {
        var lease = Held(brokers: 3, at: At(0));
        Assert.False(lease.IsHeld(At(15))); // Also for the first request after the pause.
        lease.ControllerAnswered(At(0.5), version: 3, isHere: false, At(15)); // The response arrived during the pause.
        lease.BrokerAnswered(new(2), At(15), version: 3, At(15.1));
        lease.BrokerAnswered(new(3), At(15), version: 3, At(15.1));
        Assert.False(lease.IsHeld(At(15.1)));
        lease.ControllerAnswered(At(15), version: 4, isHere: false, At(15.2));
        Assert.False(lease.IsHeld(At(15.2))); // There were changes during the pause, perhaps of its partitions.
        lease.Published(Brokers(3).Apply(new MetadataEvent.ProducerIdsAllocated(Self, 1)), Self, At(15.3));
        Assert.True(lease.IsHeld(At(15.3)));
    }

    [Fact]
    public void While_the_controller_moves_half_of_the_voters_are_enough()
    {
        var lease = Held(brokers: 3, at: At(0));
        for (var s = 1.0; s < 30; s++)
        {
            Assert.True(lease.NeedsOthers(At(s)));
            lease.BrokerAnswered(new(3), At(s), version: 3, At(s + 0.1));
            Assert.True(lease.IsHeld(At(s + 1)));
        }
    }

    /// <summary>Found by simulation: a broker lost its connection to the controller just when the controller elected another leader. The
    /// third broker still answered, so the old leader continued to serve, and sent old offsets to groups.</summary>
    [Fact]
    public void The_answer_of_a_broker_with_a_newer_image_counts_when_this_broker_has_received_it_too()
    {
        var lease = Held(brokers: 3, at: At(0));
        lease.BrokerAnswered(new(3), At(1), version: 4, At(1.1));
        Assert.Equal(At(2), lease.HeldUntil);
        lease.Received(4); // The broker need not have published this version.
        lease.Renew(At(1.5));
        Assert.Equal(At(3), lease.HeldUntil);
    }

    /// <summary>Found by simulation, with three brokers: the controller lost its connection to one broker and fenced it, and then lost its
    /// connection to the other one. Its broker counted itself as half of the two unfenced brokers and continued to serve, while the others
    /// had elected a new controller, which fenced it.</summary>
    [Fact]
    public void Fenced_brokers_count_among_all_brokers()
    {
        var lease = Held(brokers: 3, at: At(0), isHere: true);
        lease.Published(Brokers(3).Apply(Fenced(3)), Self, At(1));
        lease.ControllerAnswered(At(1.5), version: 4, isHere: true, At(1.5));
        Assert.False(lease.IsHeld(At(2.1)));
        lease = Held(brokers: 3, at: At(0), isHere: true);
        lease.Published(Brokers(3).Apply(Fenced(3)), Self, At(1));
        lease.BrokerAnswered(new(2), At(1.4), version: 4, At(1.4));
        lease.ControllerAnswered(At(1.5), version: 4, isHere: true, At(1.5));
        Assert.Equal(At(3.4), lease.HeldUntil);
    }

    [Fact]
    public void The_only_voter_needs_no_answers()
    {
        var lease = Held(brokers: 3, at: At(0), isHere: true, voters: 1);
        lease.ControllerAnswered(At(1.5), version: 3, isHere: true, At(1.5));
        Assert.True(lease.IsHeld(At(3)));
    }

    [Fact]
    public void Half_of_the_voters_are_enough_when_other_brokers_are_down()
    {
        var lease = Held(brokers: 6, at: At(0), voters: 3);
        lease.BrokerAnswered(new(2), At(1), version: 6, At(1));
        Assert.Equal(At(3), lease.HeldUntil);
    }

    /// <summary>Voters 2 and 3 can elect a controller, which makes broker 6 the leader.</summary>
    [Fact]
    public void Without_half_of_the_voters_all_other_brokers_must_answer()
    {
        var image = Enumerable.Range(2, 2).Aggregate(
            Brokers(6), (all, id) => all.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new(id), 2, [], null))));
        var lease = new BrokerLease(Limit, [new(2), new(3), new(4)]);
        lease.Published(image, Self, At(0));
        lease.ControllerAnswered(At(0), image.Version, isHere: false, At(0));
        lease.BrokerAnswered(new(4), At(1), image.Version, At(1));
        lease.BrokerAnswered(new(5), At(1), image.Version, At(1));
        Assert.Equal(At(2), lease.HeldUntil);
        lease.BrokerAnswered(new(6), At(1), image.Version, At(1)); // Nodes 2 and 3 are only controllers.
        Assert.Equal(At(3), lease.HeldUntil);
    }

    [Fact]
    public void Of_five_brokers_two_others_must_answer()
    {
        var lease = Held(brokers: 5, at: At(0));
        lease.BrokerAnswered(new(2), At(1), version: 5, At(1));
        Assert.False(lease.IsHeld(At(2.5)));
        lease = Held(brokers: 5, at: At(0));
        lease.BrokerAnswered(new(2), At(1), version: 5, At(1));
        lease.BrokerAnswered(new(3), At(1.5), version: 5, At(1.5));
        Assert.Equal(At(3), lease.HeldUntil);
    }

    [Fact]
    public void Of_two_brokers_the_remaining_one_keeps_its_lease_while_it_is_not_paused()
    {
        var lease = Held(brokers: 2, at: At(0));
        for (var s = 1; s < 30; s++)
        {
            lease.Renew(At(s));
            Assert.True(lease.IsHeld(At(s + 1)));
        }
        lease.Renew(At(40));
        Assert.False(lease.IsHeld(At(40)));
    }

    [Fact]
    public void The_only_broker_keeps_its_lease_until_another_one_registers()
    {
        var lease = new BrokerLease(Limit, Voters(1));
        lease.Published(Brokers(1), Self, At(0));
        Assert.True(lease.IsHeld(At(1e6)));
        lease.Published(Brokers(2), Self, At(1e6));
        Assert.Equal(At(1e6) + Limit, lease.HeldUntil);
    }

    [Fact]
    public void A_controller_that_was_paused_together_with_this_broker_does_not_count()
    {
        var lease = Held(brokers: 3, at: At(0), isHere: true);
        lease.ControllerAnswered(At(15), version: 3, isHere: true, At(15));
        Assert.False(lease.IsHeld(At(15)));
        lease.BrokerAnswered(new(2), At(15), version: 4, At(15.1)); // There is another controller.
        Assert.False(lease.IsHeld(At(15.1)));
        lease = Held(brokers: 3, at: At(0), isHere: true);
        lease.ControllerAnswered(At(16), version: 3, isHere: true, At(16));
        lease.BrokerAnswered(new(2), At(16), version: 3, At(16.1)); // No other controller has replaced it.
        Assert.Equal(At(18), lease.HeldUntil);
        lease.ControllerAnswered(At(18), version: 3, isHere: true, At(18));
        Assert.False(lease.IsHeld(At(18.1))); // Without the other brokers, its controller can commit no change.
    }

    [Fact]
    [Trait("Category", "Property")]
    public void The_lease_ends_at_the_latest_when_the_limit_has_passed_since_the_last_answered_request() =>
        Prop.ForAll(Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
        {
            var random = new Random(seed);
            var brokers = random.Next(2, 6);
            var lease = Held(brokers, At(0), isHere: random.Next(2) == 0);
            var now = At(0);
            var newest = At(0);
            for (var i = 0; i < 60; i++)
            {
                now += TimeSpan.FromSeconds(random.NextDouble() * (random.Next(10) == 0 ? 10 : 0.5));
                var wasHeld = lease.IsHeld(now);
                var before = lease.HeldUntil;
                var asked = now - TimeSpan.FromSeconds(random.NextDouble() * 3);
                var step = random.Next(4);
                if (step == 0) lease.ControllerAnswered(asked, brokers, random.Next(2) == 0, now);
                else if (step == 1) lease.Published(Brokers(brokers), Self, now);
                else if (step == 2) lease.BrokerAnswered(new(random.Next(1, brokers + 1)), asked, brokers, now);
                else lease.Renew(now);
                if (step is 0 or 2 && asked > newest) newest = asked;
                if (brokers > 2) Assert.True(lease.HeldUntil <= newest + Limit);
                else Assert.True(lease.HeldUntil <= now + Limit);
                Assert.True(lease.HeldUntil >= before);
                if (step > 1) Assert.True(wasHeld || !lease.IsHeld(now) || newest + Limit >= now);
            }
        }).Check(Runs.Of(100));

    private static BrokerLease Held(int brokers, TimeSpan at, bool isHere = false, int? voters = null)
    {
        var lease = new BrokerLease(Limit, Voters(voters ?? brokers));
        lease.Published(Brokers(brokers), Self, at);
        for (var id = 2; id <= brokers; id++) lease.BrokerAnswered(new(id), at, brokers, at);
        lease.ControllerAnswered(at, brokers, isHere, at);
        Assert.Equal(at + Limit, lease.HeldUntil);
        return lease;
    }

    private static ImmutableArray<BrokerId> Voters(int count) => [.. Enumerable.Range(1, count).Select(id => new BrokerId(id))];

    private static TimeSpan At(double seconds) => TimeSpan.FromSeconds(seconds);

    private static MetadataEvent.BrokerChanged Fenced(int broker) =>
        new(new(broker), 1, IsFenced: true, IsStopping: false, IsDraining: false);

    /// <summary>The version of the image is the number of brokers.</summary>
    private static MetadataImage Brokers(int count) => Enumerable.Range(1, count).Aggregate(
        MetadataImage.Empty,
        (image, id) => image.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new(id), 1, Clusters.Endpoints, null))));
}
