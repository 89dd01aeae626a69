using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Groups;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Brokers crash or are added while clients use the cluster.</summary>
public sealed class FailoverTests
{
    /// <summary>Of five brokers, a majority of the controller's voters remains. The second broker crashes before the cluster has
    /// removed the first one.</summary>
    [Fact]
    public async Task After_two_of_three_replicas_have_failed_records_can_be_read_and_min_insync_replicas_decides_about_writes()
    {
        await using var cluster = await BrokerCluster.StartAsync(5, ("replica.high.watermark.checkpoint.interval.ms", "100"));
        await CreateAsync(cluster, "strict", 3, [3, 4, 5], ("min.insync.replicas", "2"));
        await CreateAsync(cluster, "lax", 3, [3, 4, 5], ("min.insync.replicas", "1"));
        foreach (var topic in new[] { "strict", "lax" }) await ProduceAsync(cluster, topic, "before");
        // Otherwise broker 5 may have a lower high watermark, and as the only replica it must not advance it (KIP-966).
        await UntilHighWatermarkAsync(cluster, 5, "strict", new(1));
        foreach (var victim in new[] { 3, 4 })
        {
            await cluster.CrashAsync(victim);
            await cluster.UntilAsync(image => image.Brokers[new BrokerId(victim)].IsFenced
                && Part(image, "lax").Leader is { IsNone: false } leader && leader.Value != victim);
        }
        await cluster.UntilAsync(image => Part(image, "strict").Leader.Value == 5 && Part(image, "strict").Isr.Length == 1);
        using var last = await TestKafkaClient.ConnectAsync(cluster[5]);
        Assert.Equal(["before"], await last.ReadValuesAsync("strict", 0));
        Assert.Equal(ErrorCode.NotEnoughReplicas, await last.ErrorOfProduceAsync("strict", 0, TestBatch.Of("refused")));
        await last.ProduceAsync("lax", 0, "after");
        Assert.Equal(["before", "after"], await last.ReadValuesAsync("lax", 0));
        await cluster.LogOf(5).UntilAsync("lax-0: only 1 of 3 replicas is in sync, so acks=all is no safer than acks=1");
    }

    /// <summary>The topic requires all three replicas to be in sync.</summary>
    [Fact]
    public async Task Below_min_insync_replicas_writes_are_refused_and_no_record_is_lost()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 3, [1, 2, 3], ("min.insync.replicas", "3"));
        for (var i = 0; i < 5; i++) await ProduceAsync(cluster, "t", $"{i}");
        await cluster.CrashAsync(3);
        await cluster.UntilAsync(image => Part(image, "t").Isr.Length == 2);
        using (var client = await LeaderAsync(cluster, "t"))
            Assert.Equal(ErrorCode.NotEnoughReplicas, await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("refused")));
        await cluster.StartOneAsync(3).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => Part(image, "t").Isr.Length == 3);
        await ProduceAsync(cluster, "t", "5");
        // The new leader has all records. As in Kafka (KIP-966), its high watermark does not advance while fewer than
        // min.insync.replicas are in sync, so consumers may get the last record only when three replicas are in sync again.
        await cluster.CrashAsync(1);
        await cluster.UntilAsync(image => Part(image, "t").Leader.Value is 2 or 3);
        using var next = await LeaderAsync(cluster, "t");
        await cluster.StartOneAsync(1).WaitAsync(BrokerCluster.MaxWait);
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        while (await next.ReadValuesAsync("t", 0) is var read && !read.SequenceEqual(["0", "1", "2", "3", "4", "5"]))
        {
            Assert.Equal(["0", "1", "2", "3", "4"], read);
            await Task.Delay(20, timeout.Token);
        }
    }

    [Fact]
    public async Task No_produce_request_fails_while_a_broker_is_added_and_the_new_broker_gets_new_partitions()
    {
        await using var cluster = new BrokerCluster(4, voters: 3, BrokerCluster.NoBrokerCrashes);
        await Task.WhenAll(ThreeBrokers.Ids.Select(id => cluster.StartOneAsync(id))).WaitAsync(BrokerCluster.MaxWait);
        await CreateAsync(cluster, "t", 3, [1, 2, 3]);
        using var stop = new CancellationTokenSource();
        var load = Task.Run(async () =>
        {
            using var client = await LeaderAsync(cluster, "t");
            var sent = 0;
            for (; !stop.IsCancellationRequested; sent++) await client.ProduceAsync("t", 0, $"{sent}");
            return sent;
        });
        await cluster.StartOneAsync(4).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 4);
        await stop.CancelAsync();
        var sent = await load.WaitAsync(BrokerCluster.MaxWait);
        Assert.NotEqual(0, sent);
        using var client = await LeaderAsync(cluster, "t");
        Assert.Equal(sent, (await client.BoundsAsync("t", 0)).End);
        Assert.Contains((await client.AskAsync(new MetadataRequest())).Brokers, b => b.NodeId.Value == 4);
        using var newClient = await TestKafkaClient.ConnectAsync(cluster[4]);
        await newClient.CreateAsync("u", 4);
        await cluster.UntilAsync(image => image.Topic("u") is { } u && u.Partitions.Any(p => p.Leader.Value == 4));
    }

    [Fact]
    public async Task A_partition_with_one_replica_is_offline_while_its_broker_is_down()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 1, [3]);
        await ProduceAsync(cluster, "t", "x");
        await cluster.CrashAsync(3);
        await cluster.UntilAsync(image => Part(image, "t").Leader.IsNone);
        using (var client = await TestKafkaClient.ConnectAsync(cluster[1]))
        {
            var described = (await client.DescribeAsync("t")).Partitions.Single();
            Assert.Equal((ErrorCode.LeaderNotAvailable, BrokerId.None), (described.ErrorCode, described.LeaderId));
            Assert.Equal([new BrokerId(3)], described.OfflineReplicas);
        }
        await cluster.StartOneAsync(3).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => Part(image, "t").Leader.Value == 3);
        using var again = await LeaderAsync(cluster, "t");
        Assert.Equal(["x"], await again.ReadValuesAsync("t", 0));
    }

    /// <summary>The controller crashes twice. Each time the next controller has the metadata, and all brokers return its id.</summary>
    [Fact]
    public async Task After_each_crash_of_the_controller_it_moves_to_the_oldest_broker()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await CreateAsync(cluster, "t", 3, [1, 2, 3]);
        for (var round = 0; round < 2; round++)
        {
            var controller = cluster.ControllerId();
            await cluster.CrashAsync(controller);
            await cluster.UntilAsync(image => image.Brokers[new BrokerId(controller)].IsFenced
                && Part(image, "t") is { Isr.Length: 2 } p && !p.Isr.Contains(new(controller)) && p.Isr.Contains(p.Leader));
            foreach (var broker in cluster.Running)
            {
                using var client = await TestKafkaClient.ConnectAsync(broker);
                await UntilAsync(async () =>
                    (await client.AskAsync(new MetadataRequest())).ControllerId.Value == cluster.ControllerId());
            }
            using (var client = await TestKafkaClient.ConnectAsync(cluster.Running.Last()))
                await client.CreateAsync($"u{round}", 1);
            await cluster.StartOneAsync(controller).WaitAsync(BrokerCluster.MaxWait);
            await cluster.UntilAsync(image => Part(image, "t").Isr.Length == 3);
            Assert.NotEqual(controller, cluster.ControllerId()); // It is the youngest broker now.
        }
    }

    /// <summary>The new leader of the group's partition of __consumer_offsets becomes the coordinator. It has the group's members and
    /// all acknowledged commits.</summary>
    [Fact]
    public async Task A_group_continues_at_its_offsets_when_its_coordinator_crashes()
    {
        await using var cluster = new BrokerCluster(3, voters: 3);
        cluster.Configs["offsets.topic.num.partitions"] = "3";
        cluster.Configs["group.initial.rebalance.delay.ms"] = "0";
        await Task.WhenAll(ThreeBrokers.Ids.Select(id => cluster.StartOneAsync(id))).WaitAsync(BrokerCluster.MaxWait);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
        await CreateAsync(cluster, "t", 3, [1, 2, 3]);
        var coordinator = await CoordinatorAsync(cluster, "g");
        var offsets = await OffsetsTopicAsync(cluster);
        Assert.All(offsets.Partitions, p => Assert.Equal(3, p.Replicas.Length));
        using var member = await GroupMember.ConnectAsync(cluster[coordinator], "g", partitions: 1);
        await member.JoinAsync();
        Assert.Equal(ErrorCode.None, await member.CommitAsync(0, 41));
        Assert.Equal(ErrorCode.None, await member.CommitAsync(0, 42));

        await cluster.CrashAsync(coordinator);
        var next = await CoordinatorAsync(cluster, "g");
        Assert.NotEqual(coordinator, next);
        using var client = await TestKafkaClient.ConnectAsync(cluster[next]);
        Assert.Equal(42, (await client.CommittedAsync("g", "t", 0)).CommittedOffset.Value);
        Assert.Equal(
            ErrorCode.None, (await client.AskAsync(new HeartbeatRequest("g", member.Generation, member.MemberId))).ErrorCode);
        var other = ThreeBrokers.Ids.Single(id => id != coordinator && id != next);
        using var third = await TestKafkaClient.ConnectAsync(cluster[other]);
        Assert.Equal(
            ErrorCode.NotCoordinator,
            (await third.AskAsync(new HeartbeatRequest("g", member.Generation, member.MemberId))).ErrorCode);
        using var fourth = await TestKafkaClient.ConnectAsync(cluster[await CoordinatorAsync(cluster, "h")]);
        Assert.Equal(ErrorCode.None, await fourth.CommitAsync("h", "t", 0, 7));
    }

    /// <summary>The offsets topic has at most as many replicas as there are brokers when it is created.</summary>
    [Fact]
    public async Task In_a_cluster_of_two_brokers_the_offsets_topic_has_two_replicas()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, BrokerCluster.NoBrokerCrashes);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 2);
        await CoordinatorAsync(cluster, "g");
        var offsets = await OffsetsTopicAsync(cluster);
        Assert.All(offsets.Partitions, p => Assert.Equal(2, p.Replicas.Length));
    }

    /// <summary>Finds the coordinator as clients do, and waits until it has loaded the group.</summary>
    private static async Task<int> CoordinatorAsync(BrokerCluster cluster, string group)
    {
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        while (true)
        {
            using var any = await TestKafkaClient.ConnectAsync(cluster.Running.First());
            var found = (await any.AskAsync(new FindCoordinatorRequest(CoordinatorType.Group, [group]))).Coordinators[0];
            if (found.ErrorCode == ErrorCode.None && cluster.Running.Any(b => b.BootstrapServers == $"{found.Host}:{found.Port}"))
            {
                using var coordinator = await TestKafkaClient.ConnectAsync(cluster[found.NodeId.Value]);
                var loaded = (await coordinator.AskAsync(new OffsetFetchRequest([new(group, null)]))).Groups[0].ErrorCode;
                if (loaded == ErrorCode.None) return found.NodeId.Value;
                Assert.Contains(
                    loaded,
                    new[] { ErrorCode.CoordinatorLoadInProgress, ErrorCode.NotCoordinator, ErrorCode.CoordinatorNotAvailable });
            }
            else
            {
                Assert.Contains(found.ErrorCode, new[] { ErrorCode.None, ErrorCode.CoordinatorNotAvailable });
            }
            await Task.Delay(20, timeout.Token);
        }
    }

    /// <summary>Waits until all brokers have the topic: only the broker that answered FindCoordinator has it at once.</summary>
    private static async Task<TopicImage> OffsetsTopicAsync(BrokerCluster cluster)
    {
        await cluster.UntilAsync(image => image.Topic(TopicImage.ConsumerOffsets) is not null);
        return cluster.Running.First().Host.Metadata.Current.Topic(TopicImage.ConsumerOffsets)!;
    }

    private static PartitionImage Part(MetadataImage image, string topic) => image.Topic(topic)!.Partitions[0];

    private static async Task CreateAsync(
        BrokerCluster cluster, string topic, int replicas, int[] on, params (string Key, string Value)[] configs)
    {
        await cluster.UntilAsync(image => on.All(id => image.IsServing(new(id))));
        using var client = await TestKafkaClient.ConnectAsync(cluster.Running.First());
        var created = await client.TryCreateAsync(new()
        {
            Name = topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new(0, [.. on.Select(id => new BrokerId(id))])],
            Configs = [.. configs.Select(c => new CreateTopicsRequest.Config(c.Key, c.Value))],
        });
        Assert.Equal((ErrorCode.None, null), (created.ErrorCode, created.ErrorMessage));
        await cluster.UntilAsync(image => image.Topic(topic) is not null && Part(image, topic).Isr.Length == replicas);
    }

    /// <summary>Waits until a follower has stored this high watermark, which it receives with the next fetch response.</summary>
    private static async Task UntilHighWatermarkAsync(BrokerCluster cluster, int broker, string topic, Offset highWatermark)
    {
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        while (DataDirectory.CheckpointOf(cluster.DiskOf(broker), "data", new(topic, 0)).HighWatermark != highWatermark)
            await Task.Delay(20, timeout.Token);
    }

    private static async Task ProduceAsync(BrokerCluster cluster, string topic, string value)
    {
        using var client = await LeaderAsync(cluster, topic);
        await client.ProduceAsync(topic, 0, value);
    }

    private static Task<TestKafkaClient> LeaderAsync(BrokerCluster cluster, string topic) =>
        TestKafkaClient.ConnectAsync(cluster[Part(cluster.Running.First().Host.Metadata.Current, topic).Leader.Value]);
}
