using ActorBroker.Client.Connections;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.TestKit;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>The subscriptions of a program with stock Akka.Remote, message by message.</summary>
[Collection(nameof(GatewayFixture))]
public sealed class SubscriptionTests(GatewayFixture fixture)
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly StockPeer _peer = fixture.Peer;

    [Fact]
    public async Task Credit_limits_deliveries_and_the_offset_stays_before_the_first_unconfirmed_record()
    {
        var topic = await fixture.TopicAsync(records: 5);
        var request = new Subscribe(topic, topic) { Credit = 3, StartAt = StartAt.Earliest };
        var (subscriber, id) = _peer.Subscribe(request);
        var first = Receive(subscriber, 3);
        Assert.Equal([(0, "0"), (1, "1"), (2, "2")], first.Select(each => (each.Number, each.Record.Value!.Text)));
        subscriber.ExpectNoMsg(Moment);

        await _peer.AskAsync<Confirmed>(first[2].Confirm());
        Assert.Equal(3, subscriber.ExpectMsg<Delivery>().Record.Offset);
        await _peer.AskAsync<Confirmed>(first[2].Confirm()); // A repetition gives no credit.
        subscriber.ExpectNoMsg(Moment);
        await _peer.RefusedAsync(first[1].Confirm(Outcome.Reject), GatewayError.InvalidRequest);
        await _peer.RefusedAsync(new Confirm(id, 4), GatewayError.InvalidRequest);
        await _peer.AskAsync<Confirmed>(first[0].Confirm());
        await _peer.AskAsync<Committed>(new Commit(id));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
        await _peer.RefusedAsync(first[1].Confirm(), GatewayError.UnknownSubscription);

        (subscriber, id) = _peer.Subscribe(request);
        Assert.Equal(1, subscriber.ExpectMsg<Delivery>().Record.Offset);
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task A_repeated_subscription_is_the_same_one_and_a_wrong_one_is_refused()
    {
        var topic = await fixture.TopicAsync();
        var (subscriber, id) = _peer.Subscribe(new Subscribe(topic, topic));
        _peer.Gateway.Tell(new Subscribe(topic, topic), subscriber);
        Assert.Equal(id, subscriber.ExpectMsg<Subscribed>().Subscription);
        SubscribeRequest[] wrong =
        [
            new SubscribeShared(topic, topic), new Subscribe(topic, ""), new Subscribe(topic, "g") { Credit = 0 },
            new Subscribe(topic, "g") { ConfirmTimeout = TimeSpan.MaxValue }, new Subscribe(topic, "g") { Assignor = (Assignor)9 },
            new Subscribe("orders.*", "g"), new SubscribeShared("orders,mails", "s"),
        ];
        foreach (var request in wrong)
        {
            _peer.Gateway.Tell(request, subscriber);
            Assert.Equal(request.Id, Assert.IsType<GatewayException>(subscriber.ExpectMsg<Status.Failure>().Cause).RequestId);
        }
        _peer.Gateway.Tell(new SubscribeShared(topic, topic), _peer.TestActor); // The group itself refuses this one.
        Assert.IsType<GatewayException>(_peer.ExpectMsg<Status.Failure>().Cause);
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Theory]
    [Trait("Category", "Process")]
    [InlineData(Assignor.Range, "range")]
    [InlineData(Assignor.RoundRobin, "roundrobin")]
    [InlineData(Assignor.Sticky, "sticky")]
    public async Task Two_subscribers_divide_the_partitions(Assignor assignor, string name)
    {
        var topic = await fixture.TopicAsync(partitions: 2);
        var request = new Subscribe(topic, topic) { Assignor = assignor, StartAt = StartAt.Earliest };
        (TestProbe Subscriber, Guid Id)[] members = [_peer.Subscribe(request), _peer.Subscribe(request)];
        await UntilAsync(async () => await GroupAsync(topic) is { GroupState: "Stable", Members.Length: 2 });
        Assert.Equal(name, (await GroupAsync(topic)).AssignorName);
        foreach (var partition in new[] { 0, 1 }) await _peer.AskAsync<Produced>(new Produce(topic, null, "v") { Partition = partition });
        Assert.Equal([0, 1], members.Select(member => member.Subscriber.ExpectMsg<Delivery>().Record.Partition).Order());
        foreach (var (_, id) in members) await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task A_subscriber_that_ends_leaves_its_group_and_the_next_one_gets_its_record()
    {
        var topic = await fixture.TopicAsync(records: 1);
        var request = new Subscribe(topic, topic) { StartAt = StartAt.Earliest };
        var (first, _) = _peer.Subscribe(request);
        first.ExpectMsg<Delivery>();
        _peer.Sys.Stop(first.Ref);
        var (second, id) = _peer.Subscribe(request);
        Assert.Equal(0, second.ExpectMsg<Delivery>().Record.Offset);
        Assert.Single((await GroupAsync(topic)).Members);
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    public async Task A_subscriber_that_never_confirms_is_told_and_leaves_its_group()
    {
        var topic = await fixture.TopicAsync(records: 1);
        var (subscriber, id) = _peer.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest, ConfirmTimeout = Moment });
        subscriber.ExpectMsg<Delivery>();
        var ended = subscriber.ExpectMsg<SubscriptionEnded>();
        Assert.Equal((id, GatewayError.SubscriberSilent), (ended.Subscription, ended.Error));
        await UntilAsync(async () => (await GroupAsync(topic)).Members.Length == 0);
    }

    [Fact]
    public async Task Another_system_with_the_same_address_can_not_use_a_subscription_and_its_own_ones_end_with_it()
    {
        var topic = await fixture.TopicAsync(records: 1);
        using (var other = new StockPeer(fixture.Port))
        {
            var (subscriber, id) = other.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest });
            await _peer.RefusedAsync(subscriber.ExpectMsg<Delivery>().Confirm(), GatewayError.UnknownSubscription);
            await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
            await other.AskAsync<Committed>(new Commit(id));
        }
        await UntilAsync(async () => (await GroupAsync(topic)).Members.Length == 0);
    }

    [Fact]
    public async Task Large_records_use_up_the_credit_by_their_bytes()
    {
        var topic = await fixture.TopicAsync();
        for (var i = 0; i < 12; i++) await _peer.AskAsync<Produced>(new Produce(topic, null, new byte[100_000]));
        var (subscriber, id) = _peer.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest });
        var deliveries = Receive(subscriber, 11);
        subscriber.ExpectNoMsg(Moment);
        await _peer.AskAsync<Confirmed>(deliveries[0].Confirm());
        subscriber.ExpectMsg<Delivery>();
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    public async Task A_share_group_delivers_a_released_record_again_and_no_accepted_or_rejected_one()
    {
        var topic = await fixture.TopicAsync(records: 3);
        var (subscriber, id) = _peer.Subscribe(new SubscribeShared(topic, topic));
        var first = Receive(subscriber, 3);
        await _peer.AskAsync<Confirmed>(first[0].Confirm());
        await _peer.AskAsync<Committed>(new Commit(id));
        await _peer.AskAsync<Confirmed>(first[1].Confirm(Outcome.Release));
        await _peer.AskAsync<Confirmed>(first[2].Confirm(Outcome.Reject));
        var again = subscriber.ExpectMsg<Delivery>();
        Assert.Equal((1, 2), (again.Record.Offset, again.DeliveryCount));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));

        (subscriber, id) = _peer.Subscribe(new SubscribeShared(topic, topic));
        again = subscriber.ExpectMsg<Delivery>();
        Assert.Equal((1, 3), (again.Record.Offset, again.DeliveryCount));
        await _peer.AskAsync<Confirmed>(again.Confirm());
        subscriber.ExpectNoMsg(Moment);
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    private static Delivery[] Receive(TestProbe subscriber, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => subscriber.ExpectMsg<Delivery>())];

    private async Task<DescribedGroup<ConsumerGroupDescribeResponse.Member>> GroupAsync(string group)
    {
        await using var client = new KafkaClient(InProcessConnector.OptionsFor(fixture.Broker.Gateway, new()));
        var connection = await client.AnyAsync(CancellationToken.None);
        return (await connection.SendAsync(new ConsumerGroupDescribeRequest([group]), CancellationToken.None)).Groups[0];
    }
}
