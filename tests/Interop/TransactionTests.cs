using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop;

/// <summary>Clients copy records from one topic to another in transactions, with the offsets. Whatever ends them, the copies are complete
/// and without duplicates for consumers with <c>read_committed</c>.</summary>
public sealed class TransactionTests(TransactionTests.Broker broker) : IClassFixture<TransactionTests.Broker>
{
    private const string Numbers = "numbers";
    private const int Count = 20;
    private static readonly string[] _steps = ["sent", "offsets", "committed"];

    [SkippableTheory]
    [InlineData("confluent-kafka")]
    [InlineData("kafkajs")]
    [InlineData("platformatic")]
    public async Task A_program_that_is_killed_at_any_step_or_wakes_up_late_does_no_harm(string client)
    {
        var program = (ClientProgram)ExternalClient.Named(client).OrSkip();
        var copies = $"copies-{client}";
        foreach (var step in _steps)
        {
            await using var killed = await PausedAsync(step);
            killed.Signal("KILL");
            await killed.ExitAsync();
        }

        await using var zombie = await PausedAsync("sent");
        zombie.Signal("STOP");
        await using (var successor = program.Transform(broker.Bootstrap, Numbers, copies, Count))
            Assert.True(await successor.ExitAsync() == 0, successor.Errors);
        zombie.Signal("CONT");
        await zombie.Input.WriteLineAsync("go on");
        await zombie.Input.FlushAsync();
        Assert.NotEqual(0, await zombie.ExitAsync());

        AssertComplete(copies);

        async Task<ChildProcess> PausedAsync(string step)
        {
            var process = program.Transform(broker.Bootstrap, Numbers, copies, Count, step);
            await process.LineAsync(line => line.Contains("paused", StringComparison.Ordinal));
            return process;
        }
    }

    [SkippableFact]
    public async Task A_transaction_survives_the_kill_of_the_broker()
    {
        const string Copies = "copies-killed-broker";
        var program = (ClientProgram)ExternalClient.Confluent.OrSkip();
        await using var process = program.Transform(broker.Bootstrap, Numbers, Copies, Count, pause: "offsets");
        await process.LineAsync(line => line.Contains("paused", StringComparison.Ordinal));
        await broker.Process.KillAsync();
        await process.WriteAsync(["go on"]);
        await broker.Process.StartAgainAsync();
        Assert.True(await process.ExitAsync() == 0, process.Errors);
        AssertComplete(Copies);
    }

    [Fact]
    public void With_Confluent_Kafka_a_producer_that_was_replaced_can_commit_nothing()
    {
        const string Copies = "copies-dotnet";
        List<IProducer<Null, string>> replaced = [];
        foreach (var step in _steps)
        {
            using var source = Source();
            replaced.Add(Begin(source, Copies, step));
        }

        using (var source = Source())
        using (var last = Begin(source, Copies, "committed"))
            while (CopyNext(source, last, Copies, "committed") != $"{Count - 1}") { }
        foreach (var producer in replaced)
        {
            Assert.ThrowsAny<KafkaException>(() =>
            {
                producer.BeginTransaction();
                producer.Produce(Copies, new() { Value = "of a replaced producer" });
                producer.CommitTransaction();
            });
            producer.Dispose();
        }
        AssertComplete(Copies);
    }

    /// <summary>A new producer that aborts a transaction, and stops after a step of the next one.</summary>
    private IProducer<Null, string> Begin(IConsumer<Ignore, string> source, string copies, string step)
    {
        var producer = new ProducerBuilder<Null, string>(
            new ProducerConfig { BootstrapServers = broker.Bootstrap, TransactionalId = copies })
            .SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(ChildProcess.MaxWait);
        producer.BeginTransaction();
        producer.Produce(copies, new() { Value = "aborted" });
        producer.Flush(ChildProcess.MaxWait);
        producer.AbortTransaction();
        source.Assign(new TopicPartitionOffset(Numbers, 0, Offset.Stored));
        CopyNext(source, producer, copies, step);
        return producer;
    }

    /// <returns>The copied value.</returns>
    private static string CopyNext(IConsumer<Ignore, string> source, IProducer<Null, string> producer, string copies, string step)
    {
        var record = source.Consume(ChildProcess.MaxWait);
        producer.BeginTransaction();
        producer.Produce(copies, new() { Value = record.Message.Value });
        producer.Flush(ChildProcess.MaxWait);
        if (step == "sent") return record.Message.Value;
        producer.SendOffsetsToTransaction(
            [new(record.TopicPartition, record.Offset + 1)], source.ConsumerGroupMetadata, ChildProcess.MaxWait);
        if (step == "committed") producer.CommitTransaction();
        return record.Message.Value;
    }

    private IConsumer<Ignore, string> Source(bool endsAtEof = false) => new ConsumerBuilder<Ignore, string>(new ConsumerConfig
    {
        BootstrapServers = broker.Bootstrap,
        GroupId = "copies-dotnet",
        AutoOffsetReset = AutoOffsetReset.Earliest,
        EnableAutoCommit = false,
        EnablePartitionEof = endsAtEof,
        IsolationLevel = IsolationLevel.ReadCommitted,
    }).SetLogHandler((_, _) => { }).Build();

    private void AssertComplete(string copies)
    {
        using var reader = Source(endsAtEof: true);
        reader.Assign(new TopicPartitionOffset(copies, 0, Offset.Beginning));
        var values = new List<string>();
        while (reader.Consume(ChildProcess.MaxWait) is { } record)
        {
            if (!record.IsPartitionEOF) values.Add(record.Message.Value);
            else if (values.Count >= Count) break; // An earlier end is the start of a transaction whose marker is not written yet.
        }
        Assert.Equal(Enumerable.Range(0, Count).Select(n => $"{n}"), values);
    }

    public sealed class Broker : IAsyncLifetime
    {
        private readonly TempFolder _folder = new();

        internal BrokerProcess Process { get; private set; } = null!;

        public string Bootstrap => Process.Bootstrap;

        public async Task InitializeAsync()
        {
            Process = await BrokerProcess.StartAsync(_folder["data"], "group.min.session.timeout.ms=1000");
            var config = new ProducerConfig { BootstrapServers = Bootstrap, Acks = Acks.All };
            using var producer = new ProducerBuilder<Null, string>(config).Build();
            for (var n = 0; n < Count; n++) await producer.ProduceAsync(Numbers, new() { Value = $"{n}" });
        }

        public async Task DisposeAsync()
        {
            await Process.DisposeAsync();
            _folder.Dispose();
        }
    }
}
