using ActorBroker.Client;
using ActorBroker.Client.Workers;
using ActorBroker.Tests.Broker.Client.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Broker.Client;

public sealed class RecordKeyTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    private static readonly RecordKey?[] Keys =
        [RecordKey.Of(200, Serializers.BigEndianInt32), RecordKey.Of(201, Serializers.BigEndianInt32), "", null, "text"];

    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;

    [Fact]
    public void A_key_that_is_not_text_is_shown_as_bytes_and_refused_as_text()
    {
        Assert.Equal(("0x000000C8", 200), ($"{Keys[0]}", Keys[0]!.As(Serializers.BigEndianInt32)));
        Assert.ThrowsAny<ArgumentException>(() => Keys[0]!.Text);
        Assert.Throws<InvalidDataException>(() => Keys[0]!.As(Serializers.BigEndianInt64));
    }

    [Fact]
    public void A_value_that_is_not_text_is_refused_as_a_string() =>
        Assert.ThrowsAny<ArgumentException>(() => Serializers.Default<string>().Deserialize([0xC8]));

    [Fact]
    public void Each_key_has_its_own_worker_and_its_dead_letters_keep_it()
    {
        var queues = new KeyQueues(new());
        foreach (var (offset, key) in Keys.Index()) queues.Receive(new("t", key, []) { Partition = 0, Offset = offset });
        List<RecordKey?> begun = [];
        while (queues.TryTake(out var step))
            begun.Add(DeadLetterHeaders.DeadLetterOf(step.Queue!.Records.Peek(), "dead", "g", 1, new IOException()).Key);
        Assert.Equal(Keys, begun);
    }

    [Fact]
    public async Task Akka_serializes_the_key_of_a_record()
    {
        var system = ActorSystem.Create("keys");
        var record = new Record<string>("t", Keys[0], "v");
        var serializer = system.Serialization.FindSerializerFor(record);
        Assert.Equal(Keys[0], serializer.FromBinary<Record<string>>(serializer.ToBinary(record)).Key);
        await system.Terminate();
    }

    [Fact]
    public async Task Keys_keep_their_bytes_through_the_local_store_and_a_transformation()
    {
        var folder = Directory.CreateTempSubdirectory("store").FullName;
        var settings = new ClientSettings { ["store.dir"] = folder, ["auto.offset.reset"] = "earliest" };
        await using (var client = await ActorBrokerClient.ConnectAsync($"kafka://{broker.Options.BootstrapServers[0]}", settings))
        {
            await broker.CreateTopicAsync("keys");
            await broker.CreateTopicAsync("copied-keys");
            foreach (var key in Keys) await LocalStore.Get(client).CreateProducer<string>().SendAsync(new("keys", key, "v"), _limit);
            await using var originals = client.CreateConsumer<string>("copy");
            originals.Subscribe("keys");
            await using var producer = client.CreateTransactionalProducer("copy");
            await using var transaction = await producer.BeginAsync(_limit);
            await foreach (var record in originals.ReadAsync(_limit).Take(Keys.Length))
                await transaction.SendAsync(record.To("copied-keys", record.Key, record.Value), cancellation: _limit);
            await transaction.CommitAsync(_limit);
            await using var consumer = client.CreateConsumer<string>("key-reader");
            consumer.Subscribe("copied-keys");
            Assert.Equal(Keys, await consumer.ReadAsync(_limit).Take(Keys.Length).Select(record => record.Key).ToListAsync(_limit));
        }
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_tombstone_is_not_read_as_zero()
    {
        await using var client = new ActorBrokerClient(broker.Options);
        await client.CreateProducer<int?>().SendAsync(new("tombstones", "k", null), _limit);
        await using var consumer = client.CreateConsumer<int>("zero", options => options with { FailurePolicy = FailurePolicy.Stop() });
        consumer.Subscribe("tombstones");
        await Assert.ThrowsAsync<DeserializationException>(async () => await consumer.ReadAsync(_limit).FirstAsync(_limit));
    }
}
