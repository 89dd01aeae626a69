using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Streams;
using ActorBroker.Tests.StoredData;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.StoredData;

/// <summary>What <c>tests/StoredData/Writer</c> has stored through the .NET libraries.</summary>
internal sealed class ExpectedApplications(StoredCluster cluster)
{
    private readonly ExpectedData _data = new(cluster);

    public async Task CheckLocalStoreAsync()
    {
        await using var client = await ActorBrokerClient.ConnectAsync(
            cluster.First.BootstrapServers, new() { ["store.dir"] = cluster.PathOf("local-store") });
        var store = LocalStore.Get(client);
        await store.CreateProducer<string>().SendAsync(new("forwarded", "k", "new"));
        await store.FlushAsync();
        Assert.Equal(["sent", "waiting 1", "waiting 2", "new"], await _data.ValuesAsync("forwarded"));
    }

    /// <param name="stateFolder">The archive's RocksDB stores, or a new folder to restore the state from the changelogs.</param>
    public async Task CheckShopAsync(string stateFolder)
    {
        var system = Shop.StartSystem(cluster.First.BootstrapServers);
        try
        {
            Assert.Equal("abcdef", await system.ActorOf(Props.Create(() => new Shop.Cart())).Ask<string>("f", TimeSpan.FromMinutes(2)));

            var shop = new Shop();
            await using var running = await shop.Topology.StartAsync(system, new StreamsOptions(cluster.PathOf(stateFolder)));
            var producer = ActorBrokerClient.Get(system).CreateProducer<string>();
            await producer.SendAsync(new("views", "ada", "home") { Timestamp = Shop.EventTime });
            await _data.UntilValuesAsync("located-views", "home from London", "cart from London", "home from London", "home from London");
            foreach (var output in new[] { "view-counts", "hourly-views", "page-totals" })
                await UntilAsync(async () => (await _data.ValuesAsync(output)).Length >= 4, $"{output} has the new result");
            Assert.Equal(4, await running.AskAsync(shop.Counts, "ada"));
            Assert.Equal(4, Assert.Single(await running.AskAsync(shop.Hourly, "ada")).Value);
            Assert.Equal(new(3), await running.AskAsync(shop.Pages, "home"));
            Assert.Equal("London", await running.AskAsync(shop.Cities, "ada"));
            await UntilAsync(() => KindOf("shop-view-counts-changelog") == TopicKind.Changelog
                && KindOf("shop-by-page-repartition") == TopicKind.Repartition && KindOf("akka-snapshots") == TopicKind.Snapshots);
        }
        finally
        {
            await system.Terminate();
        }
    }

    private TopicKind KindOf(string topic) => cluster.First.Host.Metadata.Current.RoleOf(topic).Kind;
}
