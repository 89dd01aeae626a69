using ActorBroker.Client;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Tests.Actors.Gateway;

/// <summary>The requests of a program with stock Akka.Remote, message by message.</summary>
[Collection(nameof(GatewayFixture))]
public sealed class RequestTests(GatewayFixture fixture)
{
    private readonly StockPeer _peer = fixture.Peer;

    [Fact]
    public async Task A_record_is_fetched_as_it_was_produced()
    {
        var topic = await fixture.TopicAsync();
        var time = DateTimeOffset.FromUnixTimeSeconds(DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 60);
        Header[] headers = [new("a", "1"), new("a", null)];
        var probe = _peer.CreateTestProbe();
        var produce = new Produce(
            topic, [new("key", new byte[] { 0xFF }) { Headers = headers, Timestamp = time }, new(null, null), new("", "")]);
        _peer.Gateway.Tell(produce, probe);
        var produced = probe.ExpectMsg<Produced>();
        Assert.Equal(produce.Id, produced.RequestId);
        Assert.Equal([new(0, 0), new(0, 1), new(0, 2)], produced.Positions);

        probe.LastSender.Tell(new Fetch(topic, 0, Fetch.Earliest), probe);
        var fetched = probe.ExpectMsg<Fetched>();
        Assert.Equal((3, 3), (fetched.NextOffset, fetched.EndOffset));
        Assert.Equal(produce.Records.Select(r => (r.Key, r.Value)), fetched.Records.Select(r => (r.Key, r.Value)));
        Assert.Equal(headers, fetched.Records[0].Headers);
        Assert.Equal(time, fetched.Records[0].Timestamp);
    }

    [Fact]
    public async Task A_key_has_the_partition_that_other_clients_give_it()
    {
        var topic = await fixture.TopicAsync(partitions: 7);
        await using var client = await ActorBrokerClient.ConnectAsync(fixture.Broker.Gateway);
        foreach (var key in new[] { "a", "b", "c" })
            Assert.Equal(
                (await client.CreateProducer<string>().SendAsync(new(topic, key, "v"))).Partition,
                (await _peer.AskAsync<Produced>(new Produce(topic, key, "v"))).Partition);
    }

    [Fact]
    public async Task Many_requests_without_waiting_keep_their_order_also_while_the_topic_is_created()
    {
        const int Count = 10_000; // They exceed the window of a connection.
        var probe = _peer.CreateTestProbe();
        var requests = Enumerable.Range(0, Count).Select(i => new Produce("created-by-use", "key", $"{i}")).ToList();
        foreach (var request in requests) _peer.Gateway.Tell(request, probe);
        var offsets = (await probe.ReceiveNAsync(Count, StockPeer.MaxWait).ToListAsync()).Cast<Produced>()
            .ToDictionary(answer => answer.RequestId, answer => answer.Offset);
        Assert.Equal(Enumerable.Range(0, Count), requests.Select(request => (int)offsets[request.Id]));
    }

    [Fact]
    public async Task A_repeated_request_is_stored_once_and_a_changed_copy_is_a_new_request()
    {
        var request = new Produce(await fixture.TopicAsync(), "k", "v");
        var answers = await Task.WhenAll(_peer.AskAsync<Produced>(request), _peer.AskAsync<Produced>(request));
        Assert.All([.. answers, await _peer.AskAsync<Produced>(request)], answer => Assert.Equal(0, answer.Offset));
        Assert.Equal(1, (await _peer.AskAsync<Produced>(request with { Records = [new("k", "other")] })).Offset);
    }

    [Fact]
    public async Task The_partition_recognizes_a_repeated_sequence_and_refuses_a_gap()
    {
        var producer = (await _peer.AskAsync<ProducerInitialized>(new InitProducer())).ProducerId;
        var request =
            new Produce(await fixture.TopicAsync(), [new(null, "a"), new(null, "b")]) { Partition = 0, Sequence = new(producer, 0) };
        Assert.Equal([new(0, 0), new(0, 1)], (await _peer.AskAsync<Produced>(request)).Positions);
        Assert.Equal(0, (await _peer.AskAsync<Produced>(request with { Id = Guid.NewGuid() })).Offset);
        await _peer.RefusedAsync(request with { Sequence = new(producer, 3) }, GatewayError.OutOfOrderSequenceNumber);
        Assert.Equal(2, (await _peer.AskAsync<Produced>(request with { Sequence = new(producer, 2) })).Offset);
    }

    /// <summary>The partition would take them for a repetition, and acknowledge them without storing them.</summary>
    [Fact]
    public async Task Other_records_with_the_sequence_of_the_last_stored_ones_are_refused()
    {
        var producer = (await _peer.AskAsync<ProducerInitialized>(new InitProducer())).ProducerId;
        var request = new Produce(await fixture.TopicAsync(), "k", "a") { Partition = 0, Sequence = new(producer, 0) };
        await _peer.AskAsync<Produced>(request);
        await _peer.RefusedAsync(request with { Records = [new("k", "b")] }, GatewayError.OutOfOrderSequenceNumber);

        // A refused request has not used up its sequence.
        var next = request with { Records = [new("k", "b") { Timestamp = DateTimeOffset.MaxValue }], Sequence = new(producer, 1) };
        await _peer.RefusedAsync(next, (GatewayError)Protocol.ErrorCode.InvalidTimestamp);
        Assert.Equal(1, (await _peer.AskAsync<Produced>(next with { Records = [new("k", "c")] })).Offset);
    }

    [Fact]
    public async Task A_fetch_waits_for_a_record_and_delays_no_other_request()
    {
        var topic = await fixture.TopicAsync(partitions: 2, records: 1);
        var waiting = _peer.AskAsync<Fetched>(new Fetch(topic, 0, 1) { MaxWait = TimeSpan.FromSeconds(50) });
        var empty = await _peer.AskAsync<Fetched>(new Fetch(topic, 1, Fetch.Latest) { MaxWait = TimeSpan.Zero });
        Assert.Equal((0, 1, false), (empty.Records.Count, empty.NextOffset, waiting.IsCompleted));
        await _peer.AskAsync<Produced>(new Produce(topic, null, "late") { Partition = 0 });
        Assert.Equal("late", Assert.Single((await waiting).Records).Value!.Text);
    }

    [Fact]
    public async Task A_fetch_skips_aborted_transactions()
    {
        var topic = await fixture.TopicAsync();
        await using var client = await ActorBrokerClient.ConnectAsync(fixture.Broker.Gateway);
        await using var producer = client.CreateTransactionalProducer(topic);
        await using (var aborted = await producer.BeginAsync())
        {
            await aborted.SendAsync(new Record<string>(topic, null, "no"));
            await UntilAsync(async () => await fixture.LogEndAsync(topic) == 1);
        }
        await _peer.AskAsync<Produced>(new Produce(topic, null, "yes"));
        await UntilAsync(async () => (await _peer.AskAsync<Fetched>(new Fetch(topic, 0, 0))).NextOffset == 3);
        Assert.Equal("yes", Assert.Single((await _peer.AskAsync<Fetched>(new Fetch(topic, 0, 0))).Records).Value!.Text);
    }

    /// <summary>Each fetch and subscription of a peer keeps a decompressed batch in the broker's memory.</summary>
    [Fact]
    public async Task A_small_batch_that_decompresses_to_many_megabytes_is_not_opened()
    {
        var topic = await fixture.TopicAsync();
        await using var client = await ActorBrokerClient.ConnectAsync(
            fixture.Broker.Gateway, new() { ["compression.type"] = "zstd", ["max.request.size"] = "20000000" });
        await client.CreateProducer<byte[]>().SendAsync(new(topic, null, new byte[9 << 20]));
        await _peer.RefusedAsync(new Fetch(topic, 0, 0), GatewayError.CorruptMessage);
    }

    [Fact]
    public async Task No_message_exceeds_the_frame_of_its_receiver()
    {
        var topic = await fixture.TopicAsync();
        foreach (var size in new[] { 10_000, 10_000, 10_000, 100_000 })
            await _peer.AskAsync<Produced>(new Produce(topic, null, new byte[size]));
        await _peer.RefusedAsync(new Produce(topic, null, new byte[128_000]), GatewayError.MessageTooLarge);

        using var small = new StockPeer(fixture.Port, "maximum-frame-size = 32000b");
        Assert.Equal(2, (await small.AskAsync<Fetched>(new Fetch(topic, 0, 0))).NextOffset);
        Assert.Equal(3, (await small.AskAsync<Fetched>(new Fetch(topic, 0, 2))).NextOffset);
        var refusal = await small.RefusedAsync(new Fetch(topic, 0, 3), GatewayError.MessageTooLarge);
        Assert.Contains("at offset 3", refusal.Message, StringComparison.Ordinal);

        // Both systems have the same address, and each gets its own answers.
        Assert.Equal(4, (await _peer.AskAsync<Fetched>(new Fetch(topic, 0, 3))).NextOffset);

        var (subscriber, _) = small.Subscribe(new Subscribe(topic, topic) { StartAt = StartAt.Earliest });
        for (var offset = 0; offset < 3; offset++)
        {
            var delivery = subscriber.ExpectMsg<Messages.Delivery>();
            Assert.Equal(offset, delivery.Record.Offset);
            await small.AskAsync<Confirmed>(delivery.Confirm());
        }
        Assert.Equal(GatewayError.MessageTooLarge, subscriber.ExpectMsg<SubscriptionEnded>().Error);

        await _peer.AskAsync<Produced>(new Produce(topic, null, "after the large record"));
        (subscriber, _) = small.Subscribe(new SubscribeShared(topic, $"shared-{topic}"));
        for (var offset = 0; offset < 3; offset++) subscriber.ExpectMsg<Messages.Delivery>();
        Assert.Equal(GatewayError.MessageTooLarge, Assert.IsType<GatewayException>(subscriber.ExpectMsg<Status.Failure>().Cause).Error);
        Assert.Equal(4, subscriber.ExpectMsg<Messages.Delivery>().Record.Offset);
    }

    [Fact]
    public async Task A_peer_with_large_frames_has_only_the_limit_of_the_topic()
    {
        using var large = new StockPeer(fixture.Port, "maximum-frame-size = 30MiB");
        var configs = new Dictionary<string, string> { ["max.message.bytes"] = "5000000" };
        await large.AskAsync<TopicCreated>(new CreateTopic("large") { Configs = configs });
        await large.AskAsync<Produced>(new Produce("large", null, new byte[4_000_000]));
        Assert.Equal(4_000_000, (await large.AskAsync<Fetched>(new Fetch("large", 0, 0))).Records[0].Value!.Memory.Length);
        await large.RefusedAsync(new Produce("large", null, new byte[4_500_000]), GatewayError.MessageTooLarge);
        Header[] headers = [.. Enumerable.Repeat(new Header("", null), 50_001)];
        await large.RefusedAsync(new Produce("large", [new(null, null) { Headers = headers }]), GatewayError.InvalidRequest);
        await large.RefusedAsync(new Produce(await fixture.TopicAsync(), null, new byte[2_000_000]), GatewayError.MessageTooLarge);
    }

    [Fact]
    public async Task A_topic_is_created_once_and_described()
    {
        var create = new CreateTopic("described", 3) { Configs = new Dictionary<string, string> { ["cleanup.policy"] = "compact" } };
        Assert.Equal(create.Id, (await _peer.AskAsync<TopicCreated>(create)).RequestId);
        await _peer.RefusedAsync(create, GatewayError.TopicAlreadyExists);
        var partitions = (await _peer.AskAsync<TopicDescribed>(new DescribeTopic("described"))).Partitions;
        Assert.Equal(3, partitions.Count);
        Assert.All(partitions,
            partition => Assert.Equal((0, 0, 0), (partition.Leader, partition.Replicas.Single(), partition.InSyncReplicas.Single())));
        await _peer.RefusedAsync(new Produce("described", key: null, "a compacted topic needs keys"), GatewayError.InvalidRecord);
    }

    [Fact]
    public async Task Each_wrong_request_gets_its_error()
    {
        var topic = await fixture.TopicAsync();
        (Request, GatewayError)[] wrong =
        [
            (new Produce(topic, []), GatewayError.InvalidRequest),
            (new Produce(topic, [null!]), GatewayError.InvalidRequest),
            (new Produce(topic, [new("k", "v") { Timestamp = DateTimeOffset.MinValue }]), GatewayError.InvalidRequest),
            (new Produce(null!, "k", "v"), GatewayError.InvalidRequest),
            (new Produce("\ud800", "k", "v"), GatewayError.InvalidRequest),
            (new Produce("no topic!", "k", "v"), GatewayError.InvalidTopic),
            (new Produce(new string('x', 50_000), "k", "v"), GatewayError.InvalidTopic),
            (new Produce(topic, "k", "v") { Partition = 1 }, GatewayError.UnknownTopicOrPartition),
            (new Produce(topic, "k", "v") { Id = Guid.Empty }, GatewayError.InvalidRequest),
            (new Produce(topic, "k", "v") { Sequence = new(1, 0) }, GatewayError.InvalidRequest),
            (new Fetch(topic, 0, 5), GatewayError.OffsetOutOfRange),
            (new Fetch(topic, 1, 0), GatewayError.UnknownTopicOrPartition),
            (new Fetch("missing", 0, Fetch.Latest), GatewayError.UnknownTopicOrPartition),
            (new Fetch(topic, 0, 0) { MaxWait = TimeSpan.MaxValue }, GatewayError.InvalidRequest),
            (new DescribeTopic("missing"), GatewayError.UnknownTopicOrPartition),
            (new Subscribe(topic, "the sender of an Ask"), GatewayError.InvalidRequest),
            (new Confirm(Guid.NewGuid(), 0), GatewayError.UnknownSubscription),
            (new Commit(Guid.NewGuid()), GatewayError.UnknownSubscription),
            (new Login("alice", "the listener has no SASL"), GatewayError.InvalidRequest),
        ];
        foreach (var (request, error) in wrong) await _peer.RefusedAsync(request, error);
        Assert.Empty((await _peer.AskAsync<Fetched>(new Fetch(topic, 0, 0) { MaxWait = TimeSpan.Zero })).Records);
    }

    [Fact]
    public async Task Any_other_message_gets_a_failure_and_creates_no_object()
    {
        var gateway = await _peer.Gateway.ResolveOne(StockPeer.MaxWait);
        var probe = _peer.CreateTestProbe();
        foreach (var message in new object[] { "text", new Marker(), Kill.Instance, PoisonPill.Instance, new Confirmed(Guid.NewGuid()) })
        {
            gateway.Tell(message, probe);
            probe.ExpectMsg<Status.Failure>();
        }
        Assert.Equal(0, Marker.Deserialized);
        var other = _peer.Sys.ActorSelection(gateway.Path.Parent / "peer-1");
        await Assert.ThrowsAsync<InvalidOperationException>(() => other.Ask(new InitProducer(), StockPeer.MaxWait));
        await Assert.ThrowsAsync<ActorNotFoundException>(() => other.ResolveOne(StockPeer.MaxWait));
        _peer.Sys.Stop(gateway);
        await gateway.Ask<ProducerInitialized>(new InitProducer(), StockPeer.MaxWait);
    }

    /// <summary>Only a deserializer calls the setter.</summary>
    public sealed class Marker
    {
        public static int Deserialized { get; private set; }

        public string Text { get => field ?? "x"; set => (field, Deserialized) = (value, Deserialized + 1); }
    }
}
