using ActorBroker.Client;
using ActorBroker.Messages;
using Akka.TestKit;
using Delivery = ActorBroker.Messages.Delivery;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>A program with stock Akka.Remote meets topics that change, transactions, and records with times.</summary>
[Collection(nameof(GatewayFixture))]
[Trait("Category", "Process")]
public sealed class TopicFeatureTests(GatewayFixture fixture) : IAsyncLifetime
{
    private readonly StockPeer _peer = fixture.Peer;
    private ActorBrokerClient _client = null!; // xUnit calls InitializeAsync before each test.

    public async Task InitializeAsync() => _client = await ActorBrokerClient.ConnectAsync(fixture.Broker.Gateway);

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Confirmations_of_a_deleted_topic_skip_no_record_of_a_new_one_with_its_name(bool isShared)
    {
        var topic = await fixture.TopicAsync(records: 2);
        var (subscriber, id) = Subscribe(topic, isShared);
        Delivery[] old = [subscriber.ExpectMsg<Delivery>(), subscriber.ExpectMsg<Delivery>()];
        await _client.Admin.DeleteTopicAsync(topic);
        await _peer.RefusedAsync(new Fetch(topic, 0, 0), GatewayError.UnknownTopicOrPartition);
        await subscriber.ExpectNoMsgAsync(TimeSpan.FromMilliseconds(500)); // The group revokes the partition meanwhile.
        await _peer.AskAsync<TopicCreated>(new CreateTopic(topic));
        await _peer.AskAsync<Produced>(new Produce(topic, [new(null, "a"), new(null, "b"), new(null, "c")]));
        foreach (var delivery in old) await _peer.AskAsync<Confirmed>(delivery.Confirm());
        for (HashSet<string> missing = ["a", "b", "c"]; missing.Count > 0;) missing.Remove(await ConfirmNextAsync(subscriber));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_connection_uses_a_partition_that_was_added(bool isShared)
    {
        var topic = await fixture.TopicAsync(records: 1);
        var (subscriber, id) = Subscribe(topic, isShared);
        await ConfirmNextAsync(subscriber);
        await _client.Admin.CreatePartitionsAsync(topic, total: 2);
        await _peer.AskAsync<Produced>(new Produce(topic, null, "new") { Partition = 1 });
        Assert.Equal("new", await ConfirmNextAsync(subscriber));
        Assert.Single((await _peer.AskAsync<Fetched>(new Fetch(topic, 1, 0))).Records);
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    public async Task A_subscriber_gets_only_committed_transactions()
    {
        var topic = await fixture.TopicAsync();
        var (subscriber, id) = Subscribe(topic, isShared: false);
        await using var producer = _client.CreateTransactionalProducer(topic);
        await using (var aborted = await producer.BeginAsync())
        {
            await aborted.SendAsync(new Record<string>(topic, null, "no"));
            await UntilAsync(async () => await fixture.LogEndAsync(topic) == 1);
        }
        await using var committed = await producer.BeginAsync();
        await committed.SendAsync(new Record<string>(topic, null, "yes"));
        await committed.CommitAsync();
        Assert.Equal("yes", await ConfirmNextAsync(subscriber));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    public async Task A_delayed_record_has_no_offset_yet_and_its_repetition_is_delivered_once()
    {
        const string Topic = "delayed";
        await _peer.AskAsync<TopicCreated>(
            new CreateTopic(Topic) { Configs = new Dictionary<string, string> { ["delivery.delay.ms"] = "100" } });
        var producer = (await _peer.AskAsync<ProducerInitialized>(new InitProducer())).ProducerId;
        var first = new Produce(Topic, null, "first") { Partition = 0, Sequence = new(producer, 0) };
        foreach (var request in new[] { first, first, new(Topic, null, "second") })
            Assert.Equal(-1, (await _peer.AskAsync<Produced>(request)).Offset);
        var (subscriber, id) = Subscribe(Topic, isShared: false);
        Assert.Equal(("first", "second"), (await ConfirmNextAsync(subscriber), await ConfirmNextAsync(subscriber)));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    [Fact]
    public async Task A_share_subscriber_gets_no_expired_record()
    {
        var topic = await fixture.TopicAsync();
        var expired = new NewRecord(null, "expired")
        {
            Headers = [new("ab-expires-after", "1000")],
            Timestamp = DateTimeOffset.UtcNow.AddMinutes(-1),
        };
        await _peer.AskAsync<Produced>(new Produce(topic, [expired, new(null, "fresh")]));
        var (subscriber, id) = Subscribe(topic, isShared: true);
        Assert.Equal("fresh", await ConfirmNextAsync(subscriber));
        await _peer.AskAsync<Unsubscribed>(new Unsubscribe(id));
    }

    private (TestProbe Subscriber, Guid Id) Subscribe(string topic, bool isShared) =>
        _peer.Subscribe(isShared ? new SubscribeShared(topic, topic) : new Subscribe(topic, topic) { StartAt = StartAt.Earliest });

    private async Task<string> ConfirmNextAsync(TestProbe subscriber)
    {
        var delivery = await subscriber.ExpectMsgAsync<Delivery>();
        await _peer.AskAsync<Confirmed>(delivery.Confirm());
        return delivery.Record.Value!.Text;
    }
}
