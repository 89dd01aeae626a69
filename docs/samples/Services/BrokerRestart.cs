using ActorBroker;
using ActorBroker.Client;

namespace Services;

/// <summary>A program sends records while the broker restarts. The client repeats them, and the broker stores each one once.</summary>
internal static class BrokerRestart
{
    public static async Task RunAsync()
    {
        var data = Directory.CreateTempSubdirectory("actorbroker-");
        await SendAndReadAsync(data.FullName);
        data.Delete(recursive: true);
    }

    private static async Task SendAndReadAsync(string data)
    {
        var broker = await EmbeddedBroker.StartAsync(new() { DataDirectory = data });
        var address = new Uri($"kafka://{broker.BootstrapServers}");
        await using var client = await ActorBrokerClient.ConnectAsync(address.Authority);
        var producer = client.CreateProducer<int>();
        await producer.SendAsync(new("numbers", null, 0));

        await broker.DisposeAsync();
        var sending = Enumerable.Range(1, 9).Select(number => producer.SendAsync(new("numbers", null, number))).ToArray();
        await using var restarted = await EmbeddedBroker.StartAsync(new() { DataDirectory = data, Port = address.Port });
        await Task.WhenAll(sending);

        await using var consumer = client.CreateConsumer<int>("readers");
        consumer.Subscribe("numbers");
        var numbers = await consumer.ReadAsync().Take(10).Select(record => record.Value).ToListAsync();
        Console.WriteLine($"  read {string.Join(' ', numbers)}");
    }
}
