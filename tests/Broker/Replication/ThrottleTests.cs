using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Tests.Broker.Replication;

/// <summary>Replicas that are moved with a throttle (KIP-73).</summary>
public sealed class ThrottleTests
{
    private const int Records = 40;
    private static readonly string Large = new('x', 100_000);

    /// <summary>At 10 KB per second, the follower needs minutes for 4 MB. Without a throttle it needs less than a second.</summary>
    [Theory]
    [InlineData(ThrottledReplicas.LeaderRate, 1)]
    [InlineData(ThrottledReplicas.FollowerRate, 2)]
    public async Task A_throttled_reassignment_waits_while_others_complete_and_completes_with_a_higher_rate(string rate, int broker)
    {
        await using var cluster = await ReplicationCluster.StartAsync(2);
        foreach (var topic in new[] { "slow", "fast" })
        {
            await cluster.CreateAsync(topic, [1]);
            using var client = await cluster.LeaderOfAsync(topic);
            for (var i = 0; i < Records; i++) await client.ProduceAsync(topic, 0, Large);
        }
        cluster.Configure(ConfigResource.Broker(new(broker)), (rate, "10000"));
        cluster.Configure(
            ConfigResource.Topic("slow"), (ThrottledReplicas.OfLeaders, "0:1"), (ThrottledReplicas.OfFollowers, "0:2"));
        // A broker takes the rate of an image after its replicas have carried it out, so a move in that image would begin unthrottled.
        var quotas = cluster[broker].Quotas;
        await UntilAsync(() => (rate == ThrottledReplicas.LeaderRate ? quotas.Leader : quotas.Follower).PerSecond == 10_000);
        cluster.Move("slow", 2);
        cluster.Move("fast", 2);
        await cluster.WhenMetadataIsAppliedAsync(); // Broker 2 has opened both logs.
        await UntilAsync(() => !cluster.Partition("fast").IsMoving);
        Assert.True(cluster.Partition("slow").IsMoving);
        Assert.InRange(cluster[2].LogOf("slow").LogEndOffset.Value, 0, Records - 1);

        // The topic without a throttle accepts appends.
        await cluster.WhenMetadataIsAppliedAsync();
        using (var client = await cluster.LeaderOfAsync("fast")) await client.ProduceAsync("fast", 0, Large);
        cluster.Configure(ConfigResource.Broker(new(broker)), (rate, "1000000000"));
        await UntilAsync(() => !cluster.Partition("slow").IsMoving);
        Assert.Empty(cluster.Image.ConfigsOf(ConfigResource.Topic("slow")));
        Assert.Empty(cluster.Image.ConfigsOf(ConfigResource.Broker(new(broker))));
        await cluster.WhenMetadataIsAppliedAsync();
        using var moved = await cluster[2].ConnectAsync();
        Assert.Equal(Records, (await moved.BoundsAsync("slow", 0)).End);
    }

    [Fact]
    public async Task A_follower_in_sync_is_not_throttled()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2);
        await cluster.CreateAsync("t", [1, 2], ("min.insync.replicas", "2"));
        foreach (var broker in new[] { 1, 2 })
            cluster.Configure(
                ConfigResource.Broker(new(broker)), (ThrottledReplicas.LeaderRate, "10"), (ThrottledReplicas.FollowerRate, "10"));
        cluster.Configure(
            ConfigResource.Topic("t"), (ThrottledReplicas.OfLeaders, "*"), (ThrottledReplicas.OfFollowers, "*"));
        await cluster.WhenMetadataIsAppliedAsync();
        using var client = await cluster.LeaderOfAsync("t");
        for (var i = 0; i < Records; i++) Assert.Equal(i, await client.ProduceAsync("t", 0, Large));
        await cluster.WhenLogsAreEqualAsync("t");
    }
}
