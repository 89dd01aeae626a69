using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Hosting;

/// <summary>After a long pause of its process, a broker serves no partition until it has the newest metadata.</summary>
public sealed class BrokerLeaseTests
{
    [Fact]
    public async Task A_leader_that_was_paused_refuses_its_first_request_and_serves_again_when_the_controller_has_answered()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, voters: 3, ("broker.session.timeout.ms", "30000"));
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
        using var admin = await TestKafkaClient.ConnectAsync(cluster[1]);
        await admin.TryCreateAsync(new() { Name = "t", NumPartitions = 1, ReplicationFactor = 3 });
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        var leader = cluster[1].Host.Metadata.Current.Partition(new TopicPartition("t", 0))!.Leader.Value;
        using var client = await TestKafkaClient.ConnectAsync(cluster[leader]);
        await client.ProduceAsync("t", 0, "before");

        // The response to a heartbeat would renew the lease, so the broker sends none before the requests.
        await cluster.TimeOf(leader).HoldTimersAsync();
        // The actor that sends them answers when it has handled the timers that have fired already.
        await cluster[leader].System.ActorSelection("/user/broker/follower").ResolveOne(BrokerCluster.MaxWait);
        cluster.TimeOf(leader).Pause(TimeSpan.FromMinutes(1));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("refused")));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await client.FetchAsync("t", 0, 0)).Head.ErrorCode);
        Assert.True(await IsClosedForMetadataAsync(cluster[leader]));
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await client.TryOffsetAsync("t", 0, -1)).ErrorCode);
        cluster.TimeOf(leader).ReleaseTimers();

        using var timeout = new CancellationTokenSource(BrokerCluster.MaxWait);
        while (await client.ErrorOfProduceAsync("t", 0, TestBatch.Of("after")) != ErrorCode.None) await Task.Delay(20, timeout.Token);
        Assert.Equal("after", (await client.ReadValuesAsync("t", 0))[^1]);
    }

    /// <summary>The client gets newer metadata from another broker.</summary>
    private static async Task<bool> IsClosedForMetadataAsync(EmbeddedBroker broker)
    {
        using var client = await TestKafkaClient.ConnectAsync(broker);
        try
        {
            await client.DescribeAsync("t");
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    [Fact]
    public async Task While_the_controller_moves_the_other_brokers_serve()
    {
        await using var cluster = await BrokerCluster.StartAsync(3);
        await cluster.UntilAsync(image => image.Brokers.Values.Count(b => b.IsActive) == 3);
        var controller = cluster.ControllerId();
        var other = cluster.Running.First(b => b != cluster[controller]);
        using var client = await TestKafkaClient.ConnectAsync(other);
        var id = other.Host.Metadata.Lease.Self;
        await client.TryCreateAsync(new()
        {
            Name = "t",
            Assignments = [new CreateTopicsRequest.Assignment(0, [id])],
        });
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        await client.ProduceAsync("t", 0, "before");

        await cluster.CrashAsync(controller);
        var image = other.Host.Metadata.Current;
        while (!image.Brokers[new BrokerId(controller)].IsFenced)
        {
            await client.ProduceAsync("t", 0, "meanwhile"); // Throws if it is refused.
            Task changed = other.Host.Metadata.WhenAtLeastAsync(image.Version + 1);
            await changed.WaitAsync(TimeSpan.FromMilliseconds(50))
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
            image = other.Host.Metadata.Current;
        }
        await client.ProduceAsync("t", 0, "after");
    }
}
