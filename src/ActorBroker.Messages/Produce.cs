namespace ActorBroker.Messages;

/// <summary>
/// Stores records in a topic, with acks=all. The response is <see cref="Produced"/>. Records from the same connection stay in order within
/// each partition.
/// </summary>
/// <remarks>
/// If a <see cref="Request.Id"/> is retried, even on a new connection, the broker returns the original result without storing the records
/// again. It keeps each user's last 100,000 requests in memory for ten minutes. Deduplicating across brokers or restarts requires a
/// <see cref="Sequence"/>.
/// </remarks>
/// <param name="Records">From 1 to <see cref="MaxRecords"/> records that fit in one Akka.Remote frame. Without a <see cref="Sequence"/>,
/// the request is not atomic, so some records may be stored even if it fails.</param>
public sealed record Produce(string Topic, IReadOnlyList<NewRecord> Records) : Request
{
    public const int MaxRecords = 1000;

    /// <summary>Stores one record.</summary>
    public Produce(string topic, Bytes? key, Bytes? value) : this(topic, [new NewRecord(key, value)])
    {
    }

    /// <summary>The partition for all records, or null to partition each record by its key.</summary>
    public int? Partition { get; init; }

    /// <summary>
    /// Stores the records as a single idempotent batch, which the partition deduplicates on retry. Requires a <see cref="Partition"/>.
    /// </summary>
    public ProducerSequence? Sequence { get; init; }
}

/// <summary>
/// Numbers the records that one producer sends to one partition (KIP-98). Retry each request, on any broker, until you receive a response,
/// and only then send the next request for that partition.
/// </summary>
/// <param name="ProducerId">The ID from <see cref="ProducerInitialized"/>.</param>
/// <param name="First">The number of records that this producer has previously stored in this partition. A request with the same sequence
/// numbers as one of the last five is treated as a duplicate, even if its records differ.</param>
public sealed record ProducerSequence(long ProducerId, long First);

/// <summary>Confirms that all in-sync replicas have stored the records.</summary>
/// <param name="Positions">The position of each record, in request order. In a topic with <c>delivery.delay.ms</c>, each offset is
/// -1.</param>
public sealed record Produced(Guid RequestId, IReadOnlyList<RecordPosition> Positions) : Response(RequestId)
{
    /// <summary>The partition of the first record.</summary>
    public int Partition => Positions[0].Partition;

    /// <summary>The offset of the first record.</summary>
    public long Offset => Positions[0].Offset;
}

public readonly record struct RecordPosition(int Partition, long Offset);

/// <summary>Requests a producer ID for <see cref="ProducerSequence"/>. The response is <see cref="ProducerInitialized"/>.</summary>
public sealed record InitProducer : Request;

/// <param name="ProducerId">An ID that is unique within the cluster and valid on every broker.</param>
public sealed record ProducerInitialized(Guid RequestId, long ProducerId) : Response(RequestId);
