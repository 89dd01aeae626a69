using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Streams.Running;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Streams;

public sealed class RepartitionPurgerTests : StreamsKit
{
    private static readonly TopicPartition Repartitioned = new("shop-all-repartition", 0);

    [Fact]
    public async Task An_instance_deletes_the_records_that_two_steps_have_counted()
    {
        var all = (await CreateAsync<string>("views", 1)).Repartition("all", _ => "all");
        var first = all.Count("first");
        var second = all.Count("second");
        await SendAsync(StreamFaultTests.Views(100));
        await using var instance = await Topology.StartAsync(
            NewSystem(), OptionsIn("state") with { PurgeInterval = TimeSpan.FromMilliseconds(50) });
        await UntilAsync(async () => await LogStartAsync() >= 100);
        await UntilAsync(async () => await instance.AskAsync(first, "all") == 100 && await instance.AskAsync(second, "all") == 100);
    }

    [Fact]
    public async Task Records_stay_for_a_step_without_offsets_and_for_a_step_of_a_newer_instance()
    {
        var all = Topology.Stream<string>("views").Repartition("all", _ => "all");
        all.Count("first");
        all.Count("second");
        await CreateAsync<string>(Repartitioned.Topic, 1);
        await SendAsync(StreamFaultTests.Views(10).Select(view => view with { Topic = Repartitioned.Topic }));
        var purger = new RepartitionPurger(Topology, Broker.Client.Options, NullLogger.Instance);
        (string Group, long Offset, long LogStart)[] commits =
            [("shop-first", 9, 0), ("console", 1, 0), ("shop-newer", 3, 0), ("shop-second", 7, 3), ("shop-newer", 10, 7)];
        foreach (var (group, offset, logStart) in commits)
        {
            await Broker.Client.Admin.AlterGroupOffsetsAsync(group, new() { [Repartitioned] = offset });
            await purger.PurgeAsync(default);
            Assert.Equal(logStart, await LogStartAsync());
        }
    }

    private async Task<long> LogStartAsync()
    {
        await using var client = new KafkaClient(Broker.Client.Options);
        return (await CommittedReader.StartsAsync(client, [Repartitioned], default))[Repartitioned].Value;
    }
}
