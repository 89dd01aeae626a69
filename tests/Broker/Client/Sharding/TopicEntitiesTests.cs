using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Sharding;
using ActorBroker.Tests.Broker.Client.Support;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Delivery;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Tests.Broker.Client.Sharding;

public sealed class TopicEntitiesTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>, IAsyncLifetime
{
    private const int Keys = 20;

    /// <summary>The test downs a node itself. The end of an actor system tells the other node nothing, as in a crash.</summary>
    private const string Node = """
        akka.actor.provider = cluster
        akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.cluster {
          downing-provider-class = ""
          gossip-interval = 100ms
          leader-actions-interval = 100ms
          unreachable-nodes-reaper-interval = 100ms
          sharding { state-store-mode = ddata, retry-interval = 200ms, distributed-data.durable.keys = [] }
        }
        """;

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;
    private readonly string _name = $"{Guid.NewGuid()}";
    private readonly ActorBrokerClient _client = new(broker.Options);

    [Fact]
    [Trait("Category", "Process")]
    public async Task Entities_on_two_nodes_get_each_record_in_order_although_one_node_ends()
    {
        var seen = new ConcurrentQueue<(string Node, string Key, int Cents, bool IsRemote)>();
        var lost = new ConcurrentQueue<int>();
        var isSecondDying = false;
        Task<IHost> StartAsync(string node) => StartNodeAsync<Paid, Record<Paid>>(new() { DeliversRecords = true }, (entity, delivery) =>
        {
            var record = delivery.Message;
            if (node == "second" && Volatile.Read(ref isSecondDying))
            {
                lost.Enqueue(record.Value!.Cents);
                return null;
            }
            Assert.Equal((entity, "shop", delivery.SeqNr), (record.Key!.Text, Assert.Single(record.Headers).Key, record.Offset));
            seen.Enqueue((node, entity, record.Value!.Cents, delivery.ConfirmTo.Path.Address.HasGlobalScope));
            return ConsumerController.Confirmed.Instance;
        });

        using var first = await StartAsync("first");
        using var second = await StartAsync("second");
        var cluster = await JoinAsync(first, first);
        var other = await JoinAsync(second, first);
        var sent = 0;
        async Task SendUntilAsync(Func<bool> condition)
        {
            // Further keys appear, because the first node may have got the shards of the earlier keys before the second one registered.
            for (; !condition(); sent++)
                await _client.CreateProducer<Paid>().SendAsync(
                    new(_name, $"account {sent % Keys} {sent / 200}", new(sent)) { Headers = [new("shop", null)] }, _limit);
        }

        await SendUntilAsync(() => seen.Where(each => each.IsRemote).DistinctBy(each => each.Node).Count() == 2);
        Volatile.Write(ref isSecondDying, true);
        await SendUntilAsync(() => lost.Count >= 5);
        await other.System.Terminate();
        cluster.Down(other.SelfAddress);
        await UntilAsync(() => seen.DistinctBy(each => each.Cents).Count() == sent);
        await UntilAsync(async () => (await _client.Admin.ListGroupOffsetsAsync(_name, _limit)).Values.Sum() == sent);

        foreach (var values in seen.GroupBy(each => each.Key, each => each.Cents))
            Assert.Equal(values.Distinct().Order(), values.Distinct());
        await first.StopAsync(_limit);
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task A_late_second_answer_confirms_no_other_record_and_failures_become_dead_letters()
    {
        var deliveries = new ConcurrentQueue<ConsumerController.Delivery<int>>();
        var options = new WorkerOptions { FailurePolicy = FailurePolicy.DeadLetter($"{_name}-dead", maxAttempts: 1) };
        using var node = await StartNodeAsync<int, int>(options, (_, delivery) =>
        {
            deliveries.Enqueue(delivery);
            return delivery.Message < 0 ? new Status.Failure(new FormatException()) : null;
        });
        await JoinAsync(node, node);
        foreach (var (key, value) in new[] { ("a", 1), ("a", 2), ("a", 3), ("b", -1), (null, -2) })
            await _client.CreateProducer<int>().SendAsync(new(_name, key, value), _limit);

        await UntilAsync(() => deliveries.Count(each => each.Message == 1) >= 2);
        var repeated = deliveries.Where(each => each.Message == 1).ToList();
        repeated[0].ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        await UntilAsync(() => deliveries.Any(each => each.Message == 2));
        repeated[1].ConfirmTo.Tell(ConsumerController.Confirmed.Instance);
        await UntilAsync(() => deliveries.Count(each => each.Message == 2) >= 3);
        Assert.DoesNotContain(deliveries, each => each.Message == 3);

        await using var dead = broker.Consumer($"{_name}-readers");
        dead.Subscribe($"{_name}-dead");
        Assert.Equal(["-1", "-2"], (await dead.ReadAsync(_limit).Take(2).ToListAsync(_limit)).Select(r => r.Value).Order());
        await node.StopAsync(_limit);
    }

    [Fact]
    [Trait("Category", "Process")]
    public async Task An_entity_without_a_handler_for_its_deliveries_fails_at_once()
    {
        var options = new WorkerOptions { FailurePolicy = FailurePolicy.DeadLetter($"{_name}-dead", maxAttempts: 1) };
        using var node = await StartNodeAsync<int, string>(options, (_, _) => null);
        await JoinAsync(node, node);
        await broker.ProduceAsync(_name, [1]);
        await using var dead = broker.Consumer($"{_name}-readers");
        dead.Subscribe($"{_name}-dead");
        var reason = (await dead.ReadAsync(_limit).FirstAsync(_limit)).Headers.Single(h => h.Key == DeadLetterHeaders.ExceptionMessage);
        Assert.Contains("no handler for ConsumerController.Delivery<Int32>", System.Text.Encoding.UTF8.GetString(reason.Value!));
        await node.StopAsync(_limit);
    }

    [Fact]
    public async Task Deliveries_read_back_and_a_node_refuses_a_type_that_it_has_not_listed()
    {
        using var program = await broker.StartAsync(_ => { });
        var system = (ExtendedActorSystem)program.Services.GetRequiredService<ActorSystem>();
        var serializer = new DeliverySerializer(system);
        var self = system.ActorOf(Props.Empty);
        void Check<T>(T value)
        {
            DeliverySerializer.TypesFor<T>();
            var delivery = Copy(new ConsumerController.Delivery<T>(value, self, "orders-3", 17));
            Assert.Equal((self, "orders-3", 17), (delivery.ConfirmTo, delivery.ProducerId, delivery.SeqNr));
            Assert.Equal(value, delivery.Message);
            var record = new Record<T>("orders", new byte[] { 255 }, value) { Partition = 3, Timestamp = DateTimeOffset.UnixEpoch };
            var copy = Copy(new ConsumerController.Delivery<Record<T>>(record, self, "orders-3", 17)).Message;
            Assert.Equal((record.Key, 3, record.Timestamp), (copy.Key, copy.Partition, copy.Timestamp));
            Assert.Equal(value, copy.Value);
        }

        T Copy<T>(T message) => (T)serializer.FromBinary(serializer.ToBinary(message!), serializer.Manifest(message!));

        Check(new Paid(5));
        Check<Paid?>(null);
        Check<object>(new Paid(5));
        Check("text");
        Check(5L);
        Check(1.5m);
        Check<short?>(5);
        Check(Guid.NewGuid());
        Check(DayOfWeek.Friday);
        Check(new byte[] { 1 });
        Assert.Throws<System.Runtime.Serialization.SerializationException>(() => serializer.FromBinary([], "System.Diagnostics.Process"));
        Assert.Throws<System.Runtime.Serialization.SerializationException>(() => serializer.FromBinary([1], "System.String"));
        await program.StopAsync(_limit);
    }

    public Task InitializeAsync() => broker.CreateTopicAsync(_name, partitions: 4);

    public async Task DisposeAsync() => await _client.DisposeAsync();

    /// <param name="answer">Gets the id of the entity, and returns its answer; null: it gives none.</param>
    private Task<IHost> StartNodeAsync<T, TMessage>(
        WorkerOptions options, Func<string, ConsumerController.Delivery<TMessage>, object?> answer) => broker.StartAsync(akka => akka
        .AddHocon(Node, HoconAddMode.Prepend)
        .AddHocon(ClusterSharding.DefaultConfig(), HoconAddMode.Append)
        .WithTopicEntities<T>(
            _name, _name,
            (system, _) => ClusterSharding.Get(system).Start(
                "accounts",
                entity => Handler<ConsumerController.Delivery<TMessage>>.Props(delivery =>
                {
                    if (answer(entity, delivery) is { } given) delivery.ConfirmTo.Tell(given);
                }),
                ClusterShardingSettings.Create(system), HashCodeMessageExtractor.Create(1000, _ => null)),
            options, resendAfter: TimeSpan.FromMilliseconds(200)));

    private static async Task<Cluster> JoinAsync(IHost node, IHost seed)
    {
        var cluster = Cluster.Get(node.Services.GetRequiredService<ActorSystem>());
        await cluster.JoinAsync(Cluster.Get(seed.Services.GetRequiredService<ActorSystem>()).SelfAddress);
        return cluster;
    }

    public sealed record Paid(int Cents);
}
