namespace ActorBroker.Messages;

/// <summary>Stores records in a topic, with acks=all. The answer is <see cref="Produced"/>. The records of one connection keep their order
/// in each partition.</summary>
/// <remarks>A broker answers a repeated <see cref="Request.Id"/> with the first outcome and stores nothing again, also on a new connection.
/// It remembers the last 100,000 requests of a user for ten minutes, in memory. A repetition at another broker, or after a restart, is
/// recognized only by a <see cref="Sequence"/>.</remarks>
/// <param name="Records">From 1 to <see cref="MaxRecords"/> records that fit into one frame of Akka.Remote. Without a
/// <see cref="Sequence"/>, the request is not atomic, so some records may be stored after a failure.</param>
public sealed record Produce(string Topic, IReadOnlyList<NewRecord> Records) : Request
{
    public const int MaxRecords = 1000;

    /// <summary>Stores one record.</summary>
    public Produce(string topic, Bytes? key, Bytes? value) : this(topic, [new NewRecord(key, value)])
    {
    }

    /// <summary>The partition of all records, or null if the key of each record chooses its partition.</summary>
    public int? Partition { get; init; }

    /// <summary>Stores the records as one batch of an idempotent producer, which the partition itself recognizes when it is repeated. It
    /// needs a <see cref="Partition"/>.</summary>
    public ProducerSequence? Sequence { get; init; }
}

/// <summary>Numbers the records that one producer sends to one partition (KIP-98). Send the next request for a partition when the last one
/// is answered, and repeat a request until then, at any broker.</summary>
/// <param name="ProducerId">The id from <see cref="ProducerInitialized"/>.</param>
/// <param name="First">The number of records that this producer has stored in this partition before. If a request has the same numbers as
/// one of the last five, the partition treats it as a repetition, even if its records differ.</param>
public sealed record ProducerSequence(long ProducerId, long First);

/// <summary>Confirms that all in-sync replicas have the records.</summary>
/// <param name="Positions">The position of each record, in the order of the request. In a topic with <c>delivery.delay.ms</c>, each offset
/// is -1.</param>
public sealed record Produced(Guid RequestId, IReadOnlyList<RecordPosition> Positions) : Answer(RequestId)
{
    /// <summary>The partition of the first record.</summary>
    public int Partition => Positions[0].Partition;

    /// <summary>The offset of the first record.</summary>
    public long Offset => Positions[0].Offset;
}

public readonly record struct RecordPosition(int Partition, long Offset);

/// <summary>Requests an id for <see cref="ProducerSequence"/>. The answer is <see cref="ProducerInitialized"/>.</summary>
public sealed record InitProducer : Request;

/// <param name="ProducerId">An id that is unique in the cluster and valid at all brokers.</param>
public sealed record ProducerInitialized(Guid RequestId, long ProducerId) : Answer(RequestId);
