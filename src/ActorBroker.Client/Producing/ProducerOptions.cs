using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Client.Producing;

/// <summary>The producer's configs, which hocon/client.conf explains.</summary>
/// <param name="Settings">The values.</param>
internal sealed record ProducerOptions(ClientSettings Settings)
{
    /// <summary>The broker recognises repeated batches of an idempotent producer among its last five.</summary>
    private const int MaxIdempotentInFlight = 5;

    /// <summary>With the default of each config.</summary>
    public ProducerOptions() : this(new ClientSettings())
    {
    }

    /// <summary>0: the broker does not answer; 1: the leader has the record; -1: all in-sync replicas have it.</summary>
    public short Acks { get; init; } = (short)Settings.OneOf("acks", ("all", -1), ("1", 1), ("0", 0), ("-1", -1));
    public CompressionCodec Codec { get; init; } = Compressors.TryParse(Settings["compression.type"], out var codec)
        ? codec
        : throw Settings.Problem("compression.type", "none, gzip, snappy, lz4, zstd");
    public int BatchBytes { get; init; } = Settings.Number("batch.size");
    public TimeSpan Linger { get; init; } = Settings.Milliseconds("linger.ms");

    /// <summary>Limit of the records in memory. Above it, senders wait for at most <see cref="MaxBlock"/>.</summary>
    public long BufferBytes { get; init; } = Settings.Long("buffer.memory", min: 1);
    public TimeSpan MaxBlock { get; init; } = Settings.Milliseconds("max.block.ms");
    public int MaxRequestBytes { get; init; } = Settings.Number("max.request.size", min: 1);

    /// <summary>Requests to a broker without an answer.</summary>
    public int MaxInFlight { get; init; } = Settings.Number("max.in.flight.requests.per.connection", min: 1);
    public TimeSpan DeliveryTimeout { get; init; } = Settings.Milliseconds(
        "delivery.timeout.ms", min: Settings.Number("linger.ms", max: int.MaxValue - 1) + 1);

    /// <summary>After this time an Ask gets the reason why no broker answers.</summary>
    public TimeSpan AskTimeout { get; init; } = Settings.Milliseconds("ask.timeout.ms", min: 1);

    /// <summary>Repetitions of a batch.</summary>
    public int Retries { get; init; } = Settings.Number("retries");
    public TimeSpan RetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.ms", min: 1);
    public TimeSpan MaxRetryBackoff { get; init; } = Settings.Milliseconds("retry.backoff.max.ms", min: 1);

    /// <summary>The broker stores a repeated batch only once (KIP-98). Only with acks=all.</summary>
    public bool Idempotent { get => field && Acks == -1 && Retries > 0 && MaxInFlight <= MaxIdempotentInFlight; init; } =
        IsIdempotent(Settings);

    /// <summary>Null: the records belong to no transaction.</summary>
    public string? TransactionalId { get; init; }

    /// <summary>The broker aborts a transaction that is open for longer.</summary>
    public TimeSpan TransactionTimeout { get; init; } = Settings.Milliseconds("transaction.timeout.ms", min: 1);

    /// <summary>Null: by the key's hash; records without a key go to one partition until its batch is closed, then to another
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
        if (settings["acks"] is not ("all" or "-1")) throw settings.Problem("acks", "all, because enable.idempotence is true");
        settings.Number("retries", min: 1);
        settings.Number("max.in.flight.requests.per.connection", max: MaxIdempotentInFlight);
        return true;
    }
}
