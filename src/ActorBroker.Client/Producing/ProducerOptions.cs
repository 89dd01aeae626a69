using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Client.Producing;

/// <summary>The producer's configs, which hocon/client.conf explains.</summary>
/// <param name="Settings">The settings from which the properties are read.</param>
internal sealed record ProducerOptions(ClientSettings Settings)
{
    /// <summary>The broker recognises repeated batches of an idempotent producer among its last five.</summary>
    private const int MaxIdempotentInFlight = 5;

    /// <summary>Creates options with the default of each config.</summary>
    public ProducerOptions() : this(new ClientSettings())
    {
    }

    /// <summary>With 0 the broker does not answer, with 1 it answers after the leader's append, and with -1 after the whole
    /// ISR's.</summary>
    public short Acks { get; init; } = (short)Settings.OneOf("acks", ("all", -1), ("1", 1), ("0", 0), ("-1", -1));
    public CompressionCodec Codec { get; init; } = Compressors.TryParse(Settings["compression.type"], out var codec)
        ? codec
        : throw Settings.Problem("compression.type", "none, gzip, snappy, lz4 or zstd");
    public int BatchBytes { get; init; } = Settings.Number("batch.size");
    public TimeSpan Linger { get; init; } = Settings.Milliseconds("linger.ms");

    /// <summary>The limit for the records in memory. Above it, senders wait for at most <see cref="MaxBlock"/>.</summary>
    public long BufferBytes { get; init; } = Settings.Long("buffer.memory", min: 1);
    public TimeSpan MaxBlock { get; init; } = Settings.Milliseconds("max.block.ms");
    public int MaxRequestBytes { get; init; } = Settings.Number("max.request.size", min: 1);

    /// <summary>The maximum number of unanswered requests to one broker.</summary>
    public int MaxInFlight { get; init; } = Settings.Number("max.in.flight.requests.per.connection", min: 1);
    public TimeSpan DeliveryTimeout { get; init; } = Settings.Milliseconds(
        "delivery.timeout.ms", min: Settings.Number("linger.ms", max: int.MaxValue - 1) + 1);

    /// <summary>After this time an Ask gets the reason why no broker answers.</summary>
    public TimeSpan AskTimeout { get; init; } = Settings.Milliseconds("ask.timeout.ms", min: 1);

    /// <summary>The maximum number of retries of a batch.</summary>
    public int Retries { get; init; } = Settings.Number("retries");
    public TimeSpan RetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.ms", min: 1);
    public TimeSpan MaxRetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.max.ms", min: 1);

    /// <summary>Whether the broker stores a retried batch only once (KIP-98). This needs acks=all, retries, and at most five requests in
    /// flight.</summary>
    public bool Idempotent { get => field && Acks == -1 && Retries > 0 && MaxInFlight <= MaxIdempotentInFlight; init; } =
        IsIdempotent(Settings);

    /// <summary>The transactional id, or null if the records belong to no transaction.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>True if the producer writes to managed topics on behalf of their owner.</summary>
    public bool AsOwner { get; init; }

    /// <summary>The broker aborts a transaction that is open for longer.</summary>
    public TimeSpan TransactionTimeout { get; init; } = Settings.Milliseconds("transaction.timeout.ms", min: 1);

    /// <summary>The partitioner. With null, the key's hash decides, and records without a key go to one partition until its batch is closed
    /// (KIP-480).</summary>
    public IPartitioner? Partitioner { get; init; } = Settings.Partitioner ?? Settings.OneOf<IPartitioner?>(
        "partitioner.class",
        ("sticky", null),
        ("murmur2_random", null),
        ("roundrobin", new RoundRobinPartitioner()),
        ("org.apache.kafka.clients.producer.RoundRobinPartitioner", new RoundRobinPartitioner()));
    public IReadOnlyList<IProducerInterceptor> Interceptors { get; init; } = [.. Settings.Interceptors];

    private static bool IsIdempotent(ClientSettings settings)
    {
        if (settings["enable.idempotence"] is null) return true;
        if (!settings.Flag("enable.idempotence")) return false;
        if (settings["acks"] is not ("all" or "-1")) throw settings.Problem("acks", "'all' when enable.idempotence is true");
        settings.Number("retries", min: 1);
        settings.Number("max.in.flight.requests.per.connection", max: MaxIdempotentInFlight);
        return true;
    }
}
