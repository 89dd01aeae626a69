using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Messages;
using ActorBroker.Protocol;
using Akka.TestKit;
using Delivery = ActorBroker.Messages.Delivery;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>What a group has committed when the gateway ends a subscription at a record that it can't deliver.</summary>
[Collection(nameof(GatewayFixture))]
public sealed class SubscriptionEndTests(GatewayFixture fixture)
{
    /// <summary>More than a peer's default frame.</summary>
    private const int OversizedBytes = 200_000;

    /// <summary>More than the gateway decompresses, so it treats the batch as corrupt.</summary>
    private const int UnreadableBytes = 9 << 20;

    private readonly StockPeer _peer = fixture.Peer;

    [Theory]
    [InlineData(OversizedBytes, GatewayError.MessageTooLarge)]
    [InlineData(UnreadableBytes, GatewayError.CorruptMessage)]
    public async Task Deliveries_before_a_bad_record_are_committed_once_and_the_record_is_not_skipped(int sizeBytes, GatewayError error)
    {
        var topic = await fixture.TopicAsync(records: 3);
        await StoreAsync(topic, partition: 0, sizeBytes);
        var request = new Subscribe(topic, topic) { StartAt = StartAt.Earliest };
        var (subscriber, _) = _peer.Subscribe(request);
        foreach (var delivery in Receive(subscriber, 3).Reverse()) await _peer.AskAsync<Confirmed>(delivery.Confirm());

        var ended = subscriber.ExpectMsg<SubscriptionEnded>();
        Assert.Equal(error, ended.Error);
        Assert.Contains($"groups reset-offsets {topic} --topic {topic}:0 --to-offset 4 --execute", ended.Reason, StringComparison.Ordinal);
        Assert.Equal(3, await CommittedAsync(topic, partition: 0));
        Assert.Equal(error, _peer.Subscribe(request).Subscriber.ExpectMsg<SubscriptionEnded>().Error);
        Assert.Equal(3, await CommittedAsync(topic, partition: 0));
    }

    [Fact]
    public async Task Deliveries_of_other_partitions_are_committed_too()
    {
        var topic = await fixture.TopicAsync(partitions: 2, records: 1);
        var (subscriber, _) = _peer.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest });
        var deliveries = Receive(subscriber, 2).ToList();
        await _peer.AskAsync<Produced>(new Produce(topic, null, "last") { Partition = 1 });
        await StoreAsync(topic, partition: 1, OversizedBytes);
        deliveries.Add(subscriber.ExpectMsg<Delivery>());
        foreach (var delivery in deliveries) await _peer.AskAsync<Confirmed>(delivery.Confirm());

        Assert.Equal(GatewayError.MessageTooLarge, subscriber.ExpectMsg<SubscriptionEnded>().Error);
        Assert.Equal(1, await CommittedAsync(topic, partition: 0));
        Assert.Equal(2, await CommittedAsync(topic, partition: 1));
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task The_confirm_timeout_limits_the_wait_and_the_reason_advises_no_reset_past_unconfirmed_records()
    {
        var topic = await fixture.TopicAsync(records: 2);
        await StoreAsync(topic, partition: 0, OversizedBytes);
        var (subscriber, _) =
            _peer.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest, ConfirmTimeout = TimeSpan.FromSeconds(3) });
        await _peer.AskAsync<Confirmed>(Receive(subscriber, 2)[0].Confirm());

        var ended = subscriber.ExpectMsg<SubscriptionEnded>();
        Assert.Equal(GatewayError.SubscriberSilent, ended.Error);
        Assert.DoesNotContain("reset-offsets", ended.Reason, StringComparison.Ordinal);
        Assert.Equal(1, await CommittedAsync(topic, partition: 0));
    }

    private static Delivery[] Receive(TestProbe subscriber, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => subscriber.ExpectMsg<Delivery>())];

    private async Task StoreAsync(string topic, int partition, int sizeBytes)
    {
        var settings = new ClientSettings { ["compression.type"] = "zstd", ["max.request.size"] = $"{2 * UnreadableBytes}" };
        await using var client = new ActorBrokerClient(InProcessConnector.OptionsFor(fixture.Broker.Gateway, settings));
        await client.CreateProducer<byte[]>().SendAsync(new(topic, null, new byte[sizeBytes]) { Partition = partition });
    }

    private async Task<long> CommittedAsync(string topic, int partition)
    {
        await using var client = new KafkaClient(InProcessConnector.OptionsFor(fixture.Broker.Gateway, new()));
        var wanted = new TopicPartition(topic, partition);
        return (await GroupOffsets.FetchAsync(new(client, topic), [wanted], CancellationToken.None))[wanted].Value;
    }
}
