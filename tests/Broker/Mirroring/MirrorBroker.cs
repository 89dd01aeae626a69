using ActorBroker.Amqp;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.ObjectStorage;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;

namespace ActorBroker.Tests.Broker.Mirroring;

/// <summary>A single broker that can be the source or the target of the mirror "m". It keeps its address when it restarts.</summary>
internal sealed class MirrorBroker : IAsyncDisposable
{
    /// <summary>The config that enables the schema registry.</summary>
    public static readonly (string, string) WithRegistry = ("listeners", "PLAINTEXT://$ADDRESS,REGISTRY://127.0.0.1:0");

    private readonly Dictionary<string, string?> _configs;
    private EmbeddedBroker? _broker;

    private MirrorBroker((string Key, string Value)[] configs)
    {
        _configs = new()
        {
            ["listeners"] = $"PLAINTEXT://{Address},AMQP://127.0.0.1:0",
            ["log.dirs"] = "data",
            ["mirror.allowed.hosts"] = "127.0.0.1",
            ["offsets.topic.num.partitions"] = "1",
            ["transaction.state.log.num.partitions"] = "1",
            ["group.consumer.min.heartbeat.interval.ms"] = "100",
            ["group.consumer.heartbeat.interval.ms"] = "100",
            ["share.coordinator.state.topic.num.partitions"] = "1",
            ["group.share.auto.offset.reset"] = "earliest",
            ["group.initial.rebalance.delay.ms"] = "0",
        };
        foreach (var (key, value) in configs) _configs[key] = value.Replace("$ADDRESS", Address, StringComparison.Ordinal);
    }

    public string Address { get; } = $"127.0.0.1:{Ports.Free()}";

    public LogLines Log { get; } = new(1);

    /// <summary>The disk for the next start.</summary>
    public InMemoryFileSystem Disk { get; set; } = new(TimeProvider.System);

    public TestKafkaClient Client { get; private set; } = null!; // StartAsync sets it.

    /// <summary>The running broker.</summary>
    public EmbeddedBroker Broker => _broker!;

    public MetadataImage Image => _broker!.Host.Metadata.Current;

    public static async Task<MirrorBroker> StartAsync(params (string Key, string Value)[] configs)
    {
        var broker = new MirrorBroker(configs);
        await broker.StartAgainAsync();
        return broker;
    }

    public async Task StartAgainAsync()
    {
        var environment = BrokerEnvironment.Real(Disk, Log) with
        {
            Buckets = Buckets.Create,
            AmqpListener = AmqpListener.Bind,
            SchemaRegistry = TunneledRegistry.Create,
        };
        _broker = await EmbeddedBroker.StartAsync(OptionsLoader.Load(null, _configs), environment);
        Client = await TestKafkaClient.ConnectAsync(Address);
    }

    public async ValueTask DisposeAsync()
    {
        if (_broker is null) return;
        Client.Dispose();
        await _broker.DisposeAsync();
        _broker = null;
    }

    /// <summary>Copies the disk of the stopped broker.</summary>
    public InMemoryFileSystem CopyDisk()
    {
        var copy = new InMemoryFileSystem(TimeProvider.System);
        Copy("data");
        return copy;

        void Copy(string directory)
        {
            copy.CreateDirectory(directory);
            foreach (var entry in Disk.List(directory))
            {
                var path = Path.Combine(directory, entry.Name);
                if (entry.IsDirectory)
                {
                    Copy(path);
                    continue;
                }
                using var from = Disk.Open(path, LogFileMode.ReadExisting);
                using var to = copy.Open(path, LogFileMode.CreateEmpty);
                var bytes = new byte[from.LengthBytes];
                from.Read(bytes, 0);
                to.Write(bytes, 0);
            }
        }
    }

    /// <summary>By default, the mirror selects all topics.</summary>
    public Task<AlterMirrorResponse> TryCreateAsync(string source, params MirrorOption[] options)
    {
        MirrorOption[] defaults = [new("bootstrap.servers", source), new("topics", ".*"), new("refresh.interval.ms", "100")];
        return Client.AskAsync(
            new AlterMirrorRequest(MirrorOperation.Create, "m") { Options = [.. options.UnionBy(defaults, o => o.Key)] });
    }

    public async Task<AlterMirrorResponse> CreateAsync(string source, params MirrorOption[] options)
    {
        var response = await TryCreateAsync(source, options);
        Assert.Equal((ErrorCode.None, null), (response.ErrorCode, response.ErrorMessage));
        return response;
    }

    public Task<AlterMirrorResponse> TryAsync(MirrorOperation operation, params string[] topics) =>
        Client.AskAsync(new AlterMirrorRequest(operation, "m") { Topics = topics });

    public async Task DoAsync(MirrorOperation operation, params string[] topics)
    {
        var response = await TryAsync(operation, topics);
        Assert.Equal((ErrorCode.None, null), (response.ErrorCode, response.ErrorMessage));
    }

    /// <summary>Promotes the whole mirror, and waits until all its topics are writable.</summary>
    public async Task PromoteAsync(MirrorOperation operation = MirrorOperation.Promote)
    {
        await DoAsync(operation);
        await UntilStatusAsync(mirror => mirror.State is MirrorState.Promoted && mirror.Topics.All(t => t.Phase is MirrorPhase.Promoted));
    }

    public async Task<DescribeMirrorsResponse.Mirror> StatusAsync() =>
        Assert.Single((await Client.AskAsync(new DescribeMirrorsRequest("m"))).Mirrors);

    public async Task UntilStatusAsync(Func<DescribeMirrorsResponse.Mirror, bool> condition)
    {
        try
        {
            await UntilAsync(async () => condition(await StatusAsync()));
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException(System.Text.Json.JsonSerializer.Serialize(await StatusAsync()), e);
        }
    }

    /// <summary>Waits until the first partition of a topic reports a problem that contains the text.</summary>
    public Task UntilProblemAsync(string topic, string text) =>
        UntilStatusAsync(mirror => PartitionOf(mirror, topic)?.Problem?.Contains(text, StringComparison.Ordinal) is true);

    public Task UntilBlockedAsync(string text) =>
        UntilStatusAsync(mirror => mirror.Sync?.PromotionBlocker?.Contains(text, StringComparison.Ordinal) is true);

    /// <summary>Waits until the copy of a partition has the same bounds as the source.</summary>
    public async Task UntilCopiedAsync(MirrorBroker source, string topic, int partition = 0)
    {
        var bounds = await source.Client.BoundsAsync(topic, partition);
        await UntilStatusAsync(mirror => PartitionOf(mirror, topic, partition) is { Problem: null } copy
            && copy.EndOffset.Value == bounds.End && copy.SourceEndOffset == copy.EndOffset);
        await UntilAsync(async () => await Client.BoundsAsync(topic, partition) == bounds);
    }

    public static DescribeMirrorsResponse.Partition? PartitionOf(DescribeMirrorsResponse.Mirror mirror, string topic, int partition = 0) =>
        Array.Find(mirror.Topics, each => each.Name == topic)?.Partitions.ElementAtOrDefault(partition);

    public Task<VerifyMirrorResponse> VerifyAsync(string topic) =>
        Client.AskAsync(new VerifyMirrorRequest("m", topic, 0, Offset.Zero, Offset.None));

    /// <summary>Returns the batches of a partition that have records, as text without their leader epochs.</summary>
    public Task<List<string>> BatchesAsync(string topic, int partition = 0) => BatchesAsync(Client, topic, partition);

    /// <inheritdoc cref="BatchesAsync(string, int)"/>
    public static async Task<List<string>> BatchesAsync(TestKafkaClient client, string topic, int partition)
    {
        List<string> batches = [];
        for (var (from, end) = await client.BoundsAsync(topic, partition); from < end;)
            from = Add((await client.FetchAsync(topic, partition, from)).Records.Span);
        return batches;

        long Add(ReadOnlySpan<byte> bytes)
        {
            var next = Offset.None;
            foreach (var batch in new RecordBatches(bytes))
            {
                next = batch.Header.NextOffset;
                if (batch.Header.RecordCount > 0)
                    batches.Add($"{batch.Header.BaseOffset} {Convert.ToHexString(batch.Bytes[RecordBatchHeader.MagicAt..])}");
            }
            Assert.False(next.IsNone);
            return next.Value;
        }
    }
}
