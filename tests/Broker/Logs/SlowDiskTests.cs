using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Logs;

/// <summary>A broker with two disks, one of which flushes very slowly.</summary>
public sealed class SlowDiskTests
{
    private const int Partitions = 20;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_slow_disk_does_not_delay_the_other_one()
    {
        using var mayFlush = new ManualResetEventSlim(initialState: true);
        var memory = new InMemoryFileSystem(TimeProvider.System);
        var files = new FaultyFileSystem(memory)
        {
            FailFlush = path =>
            {
                if (path.StartsWith(Paths.Native("slow/"), StringComparison.Ordinal)) mayFlush.Wait();
                return false;
            },
        };
        var configs = new Dictionary<string, string?> { ["log.dirs"] = "fast,slow", ["listeners"] = "PLAINTEXT://127.0.0.1:0" };
        await using var broker = await EmbeddedBroker.StartAsync(OptionsLoader.Load(null, configs), BrokerEnvironment.Real(files));
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await client.CreateAsync("t", Partitions, ("flush.messages", "1"));
        await client.CreateAsync("unflushed", Partitions);
        foreach (var topic in new[] { "t", "unflushed" })
            for (var p = 0; p < Partitions; p++)
                await client.ProduceAsync(topic, p, "before");
        var isSlow = Enumerable.Range(0, Partitions).ToLookup(p => memory.DirectoryExists($"slow/t-{p}"));
        Assert.Equal(Partitions / 2, isSlow[true].Count());

        mayFlush.Reset();
        // The first requests share one flush, and the others wait for their own.
        Task[] slow = [.. isSlow[true].Select(p => WithClientAsync(broker, c => c.ProduceAsync("t", p, "waits"))),
            .. Enumerable.Range(0, Partitions).Where(p => memory.DirectoryExists($"slow/unflushed-{p}"))
                .Select(p => WithClientAsync(broker, c => c.DeleteRecordsAsync("unflushed", p, before: 1)))];
        try
        {
            for (var round = 0; round < 3; round++)
                foreach (var p in isSlow[false]) await client.ProduceAsync("t", p, "meanwhile").WaitAsync(MaxWait);
            foreach (var p in isSlow[false]) await client.DeleteRecordsAsync("t", p, before: 3).WaitAsync(MaxWait);
            Assert.DoesNotContain(slow, task => task.IsCompleted);
        }
        finally
        {
            mayFlush.Set();
        }
        await Task.WhenAll(slow).WaitAsync(MaxWait);
    }

    private static async Task WithClientAsync(EmbeddedBroker broker, Func<TestKafkaClient, Task> act)
    {
        using var client = await TestKafkaClient.ConnectAsync(broker);
        await act(client);
    }
}
