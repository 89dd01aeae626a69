using System.Globalization;
using ActorBroker.Core.Controller;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>A cluster of three brokers, and its failovers.</summary>
[Trait("Category", "Slow")]
public sealed class BrokerClusterTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_new_topic_is_known_to_all_brokers_and_survives_a_crash_of_the_controller()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
        Assert.Single(cluster.Running.Select(b => b.Host.Metadata.Current.ClusterId).Distinct());
        await CreateAsync(cluster, cluster[2], "first");
        Assert.Equal(3, cluster[1].Host.Metadata.Current.Topic("first")!.Partitions.Select(p => p.Leader).Distinct().Count());

        var controller = cluster.ControllerId();
        await cluster.CrashAsync(controller);
        await cluster.UntilAsync(image => image.Brokers[new BrokerId(controller)].IsFenced);
        var other = cluster.Running.First();
        await CreateAsync(cluster, other, "second");
        Assert.All(cluster.Running, broker => Assert.NotNull(broker.Host.Metadata.Current.Topic("first")));

        // The restarted broker gets the missing entries of the journal, and the controller unfences it.
        await cluster.StartOneAsync(controller).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.All(b => b.IsActive) && image.Topic("second") is not null);
        await CreateAsync(cluster, cluster[controller], "third");
    }

    [Fact]
    public async Task The_controller_moves_before_the_cluster_downs_its_node()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, voters: 3, ("broker.session.timeout.ms", "600000"));
        await CreateAsync(cluster, cluster[1], "t", replicas: 3);
        for (var crash = 0; crash < 2; crash++)
        {
            await cluster.UntilAsync(image => image.Topic("t") is { } topic && topic.Partitions.All(p => p.Isr.Length == 3));
            var controller = cluster.ControllerId();
            await cluster.CrashAsync(controller);
            await cluster.UntilAsync(image => image.Brokers[new BrokerId(controller)].IsFenced
                && image.Topic("t")!.Partitions.All(p => p.Leader != new BrokerId(controller) && !p.Leader.IsNone));
            Assert.Equal(3, Akka.Cluster.Cluster.Get(cluster.Running.First().System).State.Members.Count);
            Assert.Single(cluster.Running.First().Host.Metadata.Current.Brokers.Values, broker => broker.IsFenced);
            // The cluster removes the old process when the new one joins.
            await cluster.StartOneAsync(controller).WaitAsync(BrokerCluster.MaxWait);
            await cluster.UntilAsync(image => image.Brokers.Values.All(broker => broker.IsActive));
        }
    }

    [Fact]
    public async Task A_stopping_broker_moves_its_leaderships_and_can_start_again()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        await CreateAsync(cluster, cluster[1], "t", replicas: 3);
        await cluster.StopAsync(2);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Leader != new BrokerId(2) && !p.Leader.IsNone));
        await cluster.StartOneAsync(2).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers[new BrokerId(2)] is { IsActive: true, Epoch: 2 });
    }

    [Fact]
    public async Task The_last_brokers_of_a_stopping_cluster_do_not_wait_for_a_controller()
    {
        // These timeouts are longer than the test waits.
        await using var cluster = await BrokerCluster.StartAsync(
            3, BrokerCluster.NoBrokerCrashes, ("controlled.shutdown.retry.backoff.ms", "3600000"),
            ("akka.coordinated-shutdown.phases.before-service-unbind.timeout", "1h"));
        await CreateAsync(cluster, cluster[1], "all", replicas: 3);
        await CreateAsync(cluster, cluster[1], "one", replicas: 1);
        for (var id = 1; id <= 3; id++) await cluster.StopAsync(id);
    }

    [Fact]
    public async Task After_a_full_stop_two_of_three_brokers_start_and_have_all_records()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        await CreateAsync(cluster, cluster[1], "t", replicas: 3);
        await ProduceAsync(cluster, "before");
        for (var id = 1; id <= 3; id++) await cluster.StopAsync(id);

        await Task.WhenAll(cluster.StartOneAsync(2), cluster.StartOneAsync(3)).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions[0].Leader is { Value: 2 or 3 });
        using (var leader = await LeaderAsync(cluster))
        {
            // The leader is alone in the ISR until the other broker has fetched from it.
            var error = ErrorCode.None;
            await UntilAsync(async () =>
                (error = await leader.ErrorOfProduceAsync("t", 0, TestBatch.Of("after"))) != ErrorCode.NotEnoughReplicas);
            Assert.Equal(ErrorCode.None, error);
        }
        await cluster.StartOneAsync(1).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.All(b => b.IsActive));
        using var client = await LeaderAsync(cluster);
        Assert.Equal(["before", "after"], await client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task Preferred_leaders_are_elected_again_automatically()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, BrokerCluster.NoBrokerCrashes, ("leader.imbalance.check.interval.seconds", "1"));
        await CreateAsync(cluster, cluster[1], "t", replicas: 3);
        await cluster.StopAsync(2);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Leader != new BrokerId(2)));
        await cluster.StartOneAsync(2).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Leader == p.Replicas[0] && p.Isr.Length == 3));
    }

    [Fact]
    public async Task Without_auto_leader_rebalance_preferred_leaders_are_elected_on_request()
    {
        await using var cluster = await BrokerCluster.StartAsync(
            3, BrokerCluster.NoBrokerCrashes, ("auto.leader.rebalance.enable", "false"),
            ("leader.imbalance.check.interval.seconds", "1"));
        await CreateAsync(cluster, cluster[1], "t", replicas: 3);
        await cluster.StopAsync(2);
        await cluster.StartOneAsync(2).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Isr.Length == 3));
        var before = cluster[2].Host.Metadata.Current.Topic("t")!.Partitions;
        Assert.DoesNotContain(before, p => p.Leader == new BrokerId(2));

        using var client = await TestKafkaClient.ConnectAsync(cluster[2]);
        var elected = await client.AskAsync(new ElectLeadersRequest(ElectLeadersRequest.Preferred, null, 30_000));
        Assert.Equal(ErrorCode.None, elected.ErrorCode);
        await cluster.UntilAsync(image => image.Topic("t")!.Partitions.All(p => p.Leader == p.Replicas[0] && p.Isr.Length == 3));
    }

    [Fact]
    public async Task Acknowledged_records_survive_a_crash_of_the_leader_and_of_the_controller()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, cluster[1], "t", replicas: 3, new KeyValuePair<string, string?>("min.insync.replicas", "2"));
        var partition = new TopicPartition("t", 0);
        List<string?> written = [];
        await WriteAsync("before");
        foreach (var victim in new[] { Leader().Value, cluster.ControllerId() })
        {
            await cluster.CrashAsync(victim);
            await cluster.UntilAsync(
                image => image.Brokers[new BrokerId(victim)].IsFenced && !image.Partition(partition)!.Leader.IsNone);
            await WriteAsync($"without {victim}");
            await cluster.StartOneAsync(victim).WaitAsync(BrokerCluster.MaxWait);
            await cluster.UntilAsync(image => image.Partition(partition)!.Isr.Length == 3);
        }

        async Task WriteAsync(string value)
        {
            using var client = await TestKafkaClient.ConnectAsync(cluster[Leader().Value]);
            await client.ProduceAsync("t", 0, value);
            written.Add(value);
            Assert.Equal(written, await client.ReadValuesAsync("t", 0));
        }

        BrokerId Leader() => cluster.Running.First().Host.Metadata.Current.Partition(partition)!.Leader;
    }

    /// <summary>While the broker restarts, both sides open connections at the same time.</summary>
    [Fact]
    public async Task A_broker_that_restarts_at_once_after_a_crash_is_connected_to_all_others()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, ("akka.remote.retry-gate-closed-for", "20ms"));
        for (var round = 0; round < 6; round++)
        {
            var victim = new BrokerId(1 + (round % 3));
            await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
            var before = cluster[victim.Value].Host.Metadata.Current.Brokers[victim].Epoch;
            await cluster.CrashAsync(victim.Value);
            await cluster.StartOneAsync(victim.Value).WaitAsync(BrokerCluster.MaxWait);
            await cluster.UntilAsync(image => image.Brokers[victim] is { IsActive: true } b && b.Epoch > before);
            await UntilAsync(() => cluster.Running.All(
                b => Akka.Cluster.Cluster.Get(b.System).State is { Members.Count: 3, Unreachable.Count: 0 }));
        }
    }

    private static async Task ProduceAsync(BrokerCluster cluster, string value)
    {
        using var client = await LeaderAsync(cluster);
        await client.ProduceAsync("t", 0, value);
    }

    private static Task<TestKafkaClient> LeaderAsync(BrokerCluster cluster) =>
        TestKafkaClient.ConnectAsync(cluster[cluster[2].Host.Metadata.Current.Topic("t")!.Partitions[0].Leader.Value]);

    /// <summary>Creates a topic, and waits until all brokers have its metadata.</summary>
    private static async Task CreateAsync(
        BrokerCluster cluster, EmbeddedBroker broker, string topic, int replicas = 1,
        params KeyValuePair<string, string?>[] configs)
    {
        var id = new TopicId(UInt128.Parse(string.Concat(topic.Select(c => (int)c)), CultureInfo.InvariantCulture));
        var made = await broker.Host.Controller.AskAsync<ControllerCommand.CreateTopics.Answer>(
            new ControllerCommand.CreateTopics([NewTopic.Named(topic, id, 3, replicas, configs)]), Timeout);
        Assert.Equal(ErrorCode.None, made.Topics[0].Result.Error);
        await cluster.UntilAsync(image => image.Topic(topic) is not null);
    }
}
