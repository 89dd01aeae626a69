using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using static ActorBroker.Tests.Broker.Queues.QueueClusterTests;
using static ActorBroker.Tests.Broker.Queues.QueueUser;

namespace ActorBroker.Tests.Broker.Queues;

/// <summary>This test runs alone. It needs one consumer session to survive two million deliveries, and other tests in the same process can
/// stall its brokers for long enough to break that session.</summary>
[CollectionDefinition(nameof(ScatteredAcknowledgementTests), DisableParallelization = true)]
public sealed class ScatteredAcknowledgementCollection;

[Collection(nameof(ScatteredAcknowledgementTests))]
[Trait("Category", "Process")]
public sealed class ScatteredAcknowledgementTests
{
    /// <summary>Celery holds scheduled tasks unacknowledged, and acknowledges the ordinary ones between them. The position then has two
    /// million ranges, and the next leader reads it from another broker.</summary>
    [Fact]
    public async Task A_consumer_holds_a_million_scattered_messages_and_the_next_leader_delivers_exactly_those()
    {
        const int Held = 1_000_000;
        await using var cluster = await StartAsync(budgetBytes: 6L << 30); // After the failover, the channel holds two million.
        await using (var admin = await ConnectAsync(cluster[1])) await admin.DeclareAsync("q");
        var leader = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.Leader.Value;
        var other = cluster[(leader % 3) + 1];
        using (var kafka = await TestKafkaClient.ConnectAsync(cluster[leader]))
            foreach (var batch in Numbers(2 * Held).Chunk(20_000)) await kafka.ProduceAsync("q", 0, batch);

        await using var user = await ConnectAsync(other);
        await user.ConsumeAsync("q");
        for (var received = 0; received < 2 * Held; received += 10_000)
            foreach (var each in await user.ReceiveAsync(10_000))
            {
                if (each.IsRedelivered) Assert.Fail($"Delivery {each.Tag} was redelivered before the crash.\n{Describe(cluster)}");
                if (each.Tag % 2 == 0) await user.Channel.BasicAckAsync(each.Tag, multiple: false);
            }

        Assert.Equal(0u, await user.Channel.MessageCountAsync("q"));
        await AwaitStoredAsync(user);
        await cluster.CrashAsync(leader);

        for (var received = 0; received < Held; received += 10_000)
        {
            var expected = Enumerable.Range(received, 10_000).Select(number => $"{2 * number}");
            Assert.Equal(expected, (await user.ReceiveAsync(10_000)).Select(each => each.Body));
        }
    }

    private static string Describe(BrokerCluster cluster)
    {
        var epoch = cluster[1].Host.Metadata.Current.Partition(new("q", 0))!.LeaderEpoch;
        var problems = ThreeBrokers.Ids.SelectMany(id => cluster.LogOf(id).Problems.Select(line => $"Broker {id}: {line}"));
        return $"Leader epoch: {epoch}\n{string.Join('\n', problems)}";
    }
}
