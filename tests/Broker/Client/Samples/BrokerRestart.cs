using ActorBroker.Client;

namespace ActorBroker.Tests.Broker.Client.Samples;

/// <summary>A program keeps its connections for hours, and does not notice that a broker restarts.</summary>
public sealed class BrokerRestart : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task Records_that_are_sent_during_a_restart_are_stored_once()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var options = new EmbeddedBrokerOptions { DataDirectory = _data, Port = Ports.Free() };
        var broker = await EmbeddedBroker.StartAsync(options);
        await using var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.BootstrapServers}", new() { ["auto.offset.reset"] = "earliest" });
        var producer = client.CreateProducer<int>();
        await producer.SendAsync(new("numbers", null, 0), limit.Token);

        await broker.DisposeAsync();
        var sending = Enumerable.Range(1, 9).Select(number => producer.SendAsync(new("numbers", null, number), limit.Token)).ToArray();
        await using var restarted = await EmbeddedBroker.StartAsync(options);
        await Task.WhenAll(sending);

        await using var consumer = client.CreateConsumer<int>("readers");
        consumer.Subscribe("numbers");
        Assert.Equal(Enumerable.Range(0, 10), await consumer.ReadAsync(limit.Token).Take(10).Select(r => r.Value).ToListAsync(limit.Token));
    }
}
