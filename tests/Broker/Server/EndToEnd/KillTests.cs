using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>The executable in a process that is killed with SIGKILL while an idempotent producer writes and a group reads.</summary>
[Trait("Category", "Process")]
public sealed class KillTests : IDisposable
{
    private const int Records = 20_000;
    private const int Kills = 2;

    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-kill-").FullName;
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(240));

    private BrokerProcess? _broker;

    [Fact]
    public async Task Each_record_is_stored_exactly_once_although_the_broker_is_killed()
    {
        _broker = await BrokerProcess.StartAsync(_folder, Ports.Free());
        await using var client = new KafkaClient(new([_broker.Address]));
        var delivered = new TaskCompletionSource();
        var reading = ReadAllAsync(_broker.Address);
        var producing = ProduceAsync(client, delivered);
        for (var kill = 1; kill <= Kills; kill++)
        {
            await delivered.Task.WaitAsync(_limit.Token); // Some records are in flight.
            var port = _broker.Address.Port;
            _broker.Kill();
            _broker = await BrokerProcess.StartAsync(_folder, port);
        }
        await producing;
        Assert.Equal(Enumerable.Range(0, Records).Select(i => $"{i}"), await reading);
    }

    public void Dispose()
    {
        _broker?.Kill();
        _limit.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task ProduceAsync(KafkaClient client, TaskCompletionSource delivered)
    {
        var options = new ProducerOptions { Idempotent = true, BatchBytes = 2000, BufferBytes = 20_000 };
        await using var producer = new RecordProducer(client, options);
        var deliveries = new List<Delivery>();
        for (var i = 0; i < Records; i++)
        {
            deliveries.Add(await producer.SendAsync(new("t", null, Encoding.UTF8.GetBytes($"{i}")), _limit.Token));
            if (i != 1000) continue;
            await deliveries[0].OffsetAsync();
            delivered.TrySetResult();
        }
        await producer.FlushAsync(_limit.Token);
        foreach (var delivery in deliveries) await delivery.OffsetAsync();
    }

    private async Task<List<string>> ReadAllAsync(HostAndPort address)
    {
        await using var client = new KafkaClient(new([address]));
        var options = new ConsumerOptions
        {
            GroupId = "g",
            OffsetReset = OffsetReset.Earliest,
        };
        await using var consumer = new RecordConsumer(client, options);
        consumer.Subscribe(["t"]);
        var read = new SortedDictionary<Offset, string>(Comparer<Offset>.Create((a, b) => a.CompareTo(b)));
        while (read.Count < Records)
            foreach (var record in await consumer.PollAsync(TimeSpan.FromSeconds(1), _limit.Token))
                read[record.Offset] = Encoding.UTF8.GetString(record.Value!); // After a kill the group may read records again.
        return [.. read.Values];
    }
}
