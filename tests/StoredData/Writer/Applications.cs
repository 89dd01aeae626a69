using ActorBroker.Client;
#if SINCE_4
using ActorBroker.Streams;
using Akka.Actor;
#endif

namespace ActorBroker.Tests.StoredData.Writer;

/// <summary>Writes what the .NET libraries store.</summary>
internal static class Applications
{
#if SINCE_4
    public static async Task WriteAsync(Brokers brokers, string root)
    {
        using var system = Shop.StartSystem(brokers.Address);
        var cart = system.ActorOf(Props.Create(() => new Shop.Cart()));
        foreach (var item in "abcde") await cart.Ask<string>($"{item}", TimeSpan.FromMinutes(2));

        await Topics.CreateAsync(brokers, "views", "cities");
        using var producer = Topics.ProducerOf(brokers, new());
        await producer.ProduceAsync("cities", new() { Key = "ada", Value = "London", Timestamp = new(Shop.EventTime.AddMinutes(-1)) });
        foreach (var page in new[] { "home", "cart", "home" })
            await producer.ProduceAsync("views", new() { Key = "ada", Value = page, Timestamp = new(Shop.EventTime) });

        var shop = new Shop();
        await using (await shop.Topology.StartAsync(system, new StreamsOptions(Path.Combine(root, "streams"))))
            foreach (var output in new[] { "view-counts", "hourly-views", "page-totals", "located-views" })
                await Topics.ReadAsync(brokers, output, 3);
        await system.Terminate();
    }
#endif

    /// <summary>Leaves one record that was forwarded, and two that wait for the brokers.</summary>
    public static async Task WriteLocalStoreAsync(Brokers brokers, string root, Func<Task> stopBrokers)
    {
        var settings = new ClientSettings { ["store.dir"] = Path.Combine(root, "local-store") };
#if SINCE_4
        await using var client = await ActorBrokerClient.ConnectAsync(brokers.Address, settings);
        var store = LocalStore.Get(client);
#else
        await using var client = await ActorBrokerClient.ConnectAsync($"127.0.0.1:{brokers.Ports.Akka}", settings);
        var store = client.Store;
#endif
        var producer = store.CreateProducer<string>();
        await producer.SendAsync(new("forwarded", "k", "sent"));
        await store.FlushAsync();
        await stopBrokers();
        await producer.SendAsync(new("forwarded", "k", "waiting 1"));
        await producer.SendAsync(new("forwarded", "k", "waiting 2"));
    }
}
