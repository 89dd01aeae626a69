using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Broker.Acceptance;

/// <summary>Topics, metadata and the controller in a cluster of three brokers without failures.</summary>
public sealed class ThreeBrokersTests(ThreeBrokers brokers) : IClassFixture<ThreeBrokers>
{
    private const int UnknownBroker = 9;

    [Fact]
    public async Task With_three_replicas_each_broker_has_all_partitions_and_leads_at_most_one_of_a_topic()
    {
        var first = await brokers.CreateAsync("topic1", 2, 3);
        var second = await brokers.CreateAsync("topic2", 1, 3);
        PartitionImage[] all = [.. first.Partitions, .. second.Partitions];
        Assert.All(all, p => Assert.Equal(ThreeBrokers.Ids, p.Replicas.Select(r => r.Value).Order()));
        Assert.NotEqual(first.Partitions[0].Leader, first.Partitions[1].Leader);
        foreach (var id in ThreeBrokers.Ids)
        {
            using var client = await TestKafkaClient.ConnectAsync(brokers.Cluster[id]);
            var directory = Assert.Single((await client.AskAsync(new DescribeLogDirsRequest(Topics: null))).Results);
            Assert.Equal(2, directory.Topics.Single(topic => topic.Name == "topic1").Partitions.Length);
            Assert.Single(directory.Topics.Single(topic => topic.Name == "topic2").Partitions);
        }
    }

    [Fact]
    public async Task With_two_replicas_partitions_are_spread_over_the_brokers()
    {
        var topic = await brokers.CreateAsync("two-replicas", 4, 2);
        Assert.Equal(4, topic.Partitions.Length);
        Assert.All(topic.Partitions, p => Assert.Equal(2, p.Replicas.Distinct().Count()));
        Assert.Equal([2, 3, 3], Count(topic.Partitions.SelectMany(p => p.Replicas)));
        Assert.Equal([1, 1, 2], Count(topic.Partitions.Select(p => p.Leader)));
        for (var partition = 0; partition < 4; partition++)
        {
            using var leader = await brokers.LeaderAsync(new(topic.Name, partition));
            Assert.Equal(0, await leader.ProduceAsync(topic.Name, partition, "x"));
        }
    }

    [Fact]
    public async Task All_brokers_return_the_same_addresses_leaders_and_replicas()
    {
        await brokers.CreateAsync("described", 3, 3);
        HashSet<string> responses = [];
        foreach (var id in ThreeBrokers.Ids)
        {
            using var client = await brokers.ConnectAsync(id);
            var metadata = await client.AskAsync(new MetadataRequest { Topics = [new("described")] });
            Assert.Equal(
                ThreeBrokers.Ids.Select(b => $"{b} {brokers.Cluster[b].BootstrapServers}"),
                metadata.Brokers.OrderBy(b => b.NodeId.Value).Select(b => $"{b.NodeId} {b.Host}:{b.Port}"));
            var described = (await client.AskAsync(new DescribeTopicPartitionsRequest(["described"]))).Topics.Single();
            Assert.All(described.Partitions, p =>
            {
                Assert.Equal(ThreeBrokers.Ids, p.ReplicaNodes.Select(r => r.Value).Order());
                Assert.Equal(p.ReplicaNodes.Order(), p.IsrNodes.Order());
                Assert.Empty(p.OfflineReplicas);
            });
            responses.Add(string.Join("; ", described.Partitions.Select(p => $"{p.Index} {p.LeaderId} {p.LeaderEpoch}"))
                + $" {metadata.ClusterId} {metadata.ControllerId}");
        }
        Assert.Single(responses);
    }

    /// <summary>Any two brokers differ by at most one leader and by at most one replica.</summary>
    [Theory]
    [InlineData(12, 3)]
    [InlineData(7, 2)]
    [InlineData(5, 1)]
    public async Task The_replicas_of_a_new_topic_are_spread_evenly(int partitions, short replicas)
    {
        var topic = await brokers.CreateAsync($"even-{partitions}", partitions, replicas);
        foreach (var counts in new[] { Count(topic.Partitions.Select(p => p.Leader)), Count(topic.Partitions.SelectMany(p => p.Replicas)) })
            Assert.True(counts.Length == 3 && counts[^1] - counts[0] <= 1, string.Join(", ", counts));
    }

    [Fact]
    public async Task More_replicas_than_brokers_and_repeated_brokers_are_refused()
    {
        using var client = await brokers.ConnectAsync();
        var tooMany = await client.TryCreateAsync(new() { Name = "four", NumPartitions = 1, ReplicationFactor = 4 });
        Assert.Equal(ErrorCode.InvalidReplicationFactor, tooMany.ErrorCode);
        foreach (var replicas in new BrokerId[][] { [new(1), new(1)], [new(1), new(UnknownBroker)] })
        {
            var bad = await client.TryCreateAsync(
                new() { Name = "bad", NumPartitions = -1, ReplicationFactor = -1, Assignments = [new(0, replicas)] });
            Assert.Equal(ErrorCode.InvalidReplicaAssignment, bad.ErrorCode);
        }
    }

    /// <summary>A follower does not forward a produce request to the leader. It serves a fetch only from version 11 on, because older
    /// consumers never read from followers (KIP-392).</summary>
    [Fact]
    public async Task A_follower_refuses_produce_requests_and_old_fetches()
    {
        var leader = (await brokers.CreateAsync("direct", 1, 3)).Partitions[0].Leader;
        foreach (var id in ThreeBrokers.Ids.Where(id => id != leader.Value))
        {
            using var other = await brokers.ConnectAsync(id);
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await other.ErrorOfProduceAsync("direct", 0, TestBatch.Of("x")));
            Assert.Equal(ErrorCode.NotLeaderOrFollower, await ErrorOfOldFetchAsync(other, "direct"));
        }
        using var client = await brokers.ConnectAsync(leader.Value);
        Assert.Equal(0, await client.ProduceAsync("direct", 0, "first"));
        Assert.Equal(["first"], await client.ReadValuesAsync("direct", 0));
    }

    [Fact]
    public async Task A_broker_without_a_replica_refuses_all_requests_for_the_partition()
    {
        var topic = await brokers.CreateAsync("elsewhere", 1, 1);
        using var other = await brokers.ConnectAsync(ThreeBrokers.Ids.First(id => id != topic.Partitions[0].Leader.Value));
        for (var partition = 0; partition < 2; partition++)
        {
            var expected = partition == 0 ? ErrorCode.NotLeaderOrFollower : ErrorCode.UnknownTopicOrPartition;
            Assert.Equal(expected, await other.ErrorOfProduceAsync(topic.Name, partition, TestBatch.Of("x")));
            Assert.Equal(expected, await other.ErrorOfFetchAsync(topic.Name, partition, Epoch.None));
            var listed = await other.TryOffsetAsync(topic.Name, partition, ListOffsetsRequest.LatestTimestamp);
            Assert.Equal(expected, listed.ErrorCode);
            Assert.Equal(expected, (await other.EndOfEpochAsync(topic.Name, partition, Epoch.None, Epoch.Zero)).ErrorCode);
            Assert.Equal(expected, (await other.DeleteRecordsAsync(topic.Name, partition, 0)).ErrorCode);
            Assert.Equal(expected, await ErrorByIdAsync(other, topic.Id, partition));
        }
        Assert.Equal(ErrorCode.UnknownTopicId, await ErrorByIdAsync(other, new TopicId(12345), 0));
    }

    [Fact]
    public async Task A_follower_lists_offsets_for_replica_id_minus_2()
    {
        var leader = (await brokers.CreateAsync("listed", 1, 3)).Partitions[0].Leader;
        using var follower = await brokers.ConnectAsync(ThreeBrokers.Ids.First(id => id != leader.Value));
        ListOffsetsRequest.Partition start = new(0, Epoch.None, ListOffsetsRequest.EarliestTimestamp);
        var asked = new ListOffsetsRequest { Topics = [new("listed", [start])] };
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await follower.AskAsync(asked)).Topics[0].Partitions[0].ErrorCode);
        var any = (await follower.AskAsync(asked with { ReplicaId = new BrokerId(-2) })).Topics[0].Partitions[0];
        Assert.Equal((ErrorCode.None, Offset.Zero), (any.ErrorCode, any.Offset));
    }

    /// <summary>The broker forwards the request to the controller.</summary>
    [Fact]
    public async Task Any_broker_accepts_a_CreatePartitions_request_and_all_brokers_get_the_new_partitions()
    {
        await brokers.CreateAsync("grows", 2, 2);
        using (var client = await brokers.ConnectAsync(3))
        {
            var response = await client.AskAsync(new CreatePartitionsRequest([new("grows", 6, null)], 30_000, ValidateOnly: false));
            Assert.Equal(ErrorCode.None, response.Results.Single().ErrorCode);
        }
        await brokers.Cluster.UntilAsync(
            image => image.Topic("grows")!.Partitions is { Length: 6 } all && all.All(p => !p.Leader.IsNone));
        foreach (var id in ThreeBrokers.Ids)
        {
            using var client = await brokers.ConnectAsync(id);
            Assert.Equal(6, (await client.DescribeAsync("grows")).Partitions.Count(p => p.ErrorCode == ErrorCode.None));
        }
        using var leader = await brokers.LeaderAsync(new("grows", 5));
        Assert.Equal(0, await leader.ProduceAsync("grows", 5, "x"));
    }

    /// <summary>All brokers return the same controller id.</summary>
    [Fact]
    public async Task The_controller_runs_on_the_oldest_broker()
    {
        var oldest = brokers.Cluster.ControllerId();
        foreach (var id in ThreeBrokers.Ids)
        {
            using var client = await brokers.ConnectAsync(id);
            Assert.Equal(oldest, (await client.AskAsync(new MetadataRequest())).ControllerId.Value);
            Assert.Equal(oldest, (await client.AskAsync(new DescribeClusterRequest())).ControllerId.Value);
        }
        foreach (var id in ThreeBrokers.Ids)
            Assert.Equal(id == oldest, brokers.Cluster.LogOf(id).Has("Controller starting at metadata version"));
    }

    [Fact]
    public async Task The_controller_logs_the_registration_of_brokers()
    {
        var log = brokers.Cluster.LogOf(brokers.Cluster.ControllerId());
        foreach (var id in ThreeBrokers.Ids) await log.UntilAsync(
            $"Broker {id} is reachable and has caught up; it is now eligible for leadership");
    }

    [Fact]
    public async Task Each_replica_stores_its_high_watermark_on_disk()
    {
        var topic = await brokers.CreateAsync("marked", 1, 3);
        using var leader = await brokers.LeaderAsync(new("marked", 0));
        for (var i = 0; i < 7; i++) await leader.ProduceAsync("marked", 0, $"{i}");
        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        foreach (var id in ThreeBrokers.Ids)
            while (DataDirectory.CheckpointOf(brokers.Cluster.DiskOf(id), "data", new(topic.Name, 0)).HighWatermark != new Offset(7))
                await Task.Delay(20, timeout.Token);
    }

    /// <summary>Each replica needs as many bytes as the leader.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task DescribeLogDirs_and_metrics_have_the_size_of_replicas(short replicas)
    {
        var topic = $"copies-{replicas}";
        await brokers.CreateAsync(topic, 2, replicas);
        var batches = new[] { TestBatch.Of(new string('x', 10_000)), TestBatch.Of("a", "b", "c") };
        for (var partition = 0; partition < batches.Length; partition++)
        {
            using var leader = await brokers.LeaderAsync(new(topic, partition));
            await leader.ProduceAsync(topic, partition, batches[partition]);
        }
        var expected = batches.SelectMany((batch, partition) => Enumerable.Repeat($"{topic}-{partition} {batch.Length}", replicas))
            .Order(StringComparer.Ordinal).ToList();
        Assert.Equal(expected, await DescribedSizesAsync(topic));
        Assert.Equal(expected, MeasuredSizes(topic));
    }

    private async Task<IEnumerable<string>> DescribedSizesAsync(string topic)
    {
        var sizes = new List<string>();
        foreach (var id in ThreeBrokers.Ids)
        {
            using var client = await brokers.ConnectAsync(id);
            var described = await client.AskAsync(new DescribeLogDirsRequest(null));
            sizes.AddRange(described.Results.SelectMany(d => d.Topics).Where(t => t.Name == topic)
                .SelectMany(t => t.Partitions.Select(p => $"{topic}-{p.PartitionIndex} {p.PartitionSize}")));
        }
        return sizes.Order(StringComparer.Ordinal);
    }

    private IEnumerable<string> MeasuredSizes(string topic) => brokers.Cluster.Running.SelectMany(Measured.Of)
        .Where(m => m.Name == "kafka_log_log_size" && m.Tags["topic"] is string name && name == topic)
        .Select(m =>
        {
            Assert.Equal("data", Path.GetFileName(m.Tags["directory"] as string));
            return $"{topic}-{m.Tags["partition"]} {m.Value}";
        })
        .Order(StringComparer.Ordinal);

    private static async Task<ErrorCode> ErrorOfOldFetchAsync(TestKafkaClient client, string topic)
    {
        var fetch = TestKafkaClient.ToFetch(topic, new() { PartitionMaxBytes = 1 });
        return (await client.AskAsync(fetch, version: 10)).Responses[0].Partitions[0].Head.ErrorCode;
    }

    private static async Task<ErrorCode> ErrorByIdAsync(TestKafkaClient client, TopicId topic, int partition)
    {
        var fetch = new FetchRequest { Topics = [new("", topic, [new() { Index = partition, PartitionMaxBytes = 1 }])] };
        return (await client.AskAsync(fetch)).Responses[0].Partitions[0].Head.ErrorCode;
    }

    private static int[] Count(IEnumerable<BrokerId> brokers) => [.. brokers.CountBy(b => b).Select(c => c.Value).Order()];
}
