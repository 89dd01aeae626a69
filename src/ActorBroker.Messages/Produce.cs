namespace ActorBroker.Messages;

/// <summary>Stores records in a topic, with acks=all. Answered by <see cref="Produced"/>. The records of one connection keep their order
/// in each partition.</summary>
/// <remarks>A broker answers a repeated <see cref="Request.Id"/> with the first outcome and stores nothing again, also on a new connection.
/// It remembers the last 100,000 requests of a user for ten minutes, in memory. A repetition at another broker, or after a restart, is
/// recognized only by a <see cref="Sequence"/>.</remarks>
/// <param name="Records">1 to <see cref="MaxRecords"/> records that fit into one frame of Akka.Remote. Without a <see cref="Sequence"/>
/// they are not atomic: after a failure, some may be stored.</param>
public sealed record Produce(string Topic, IReadOnlyList<NewRecord> Records) : Request
{
    public const int MaxRecords = 1000;

    /// <summary>Stores one record.</summary>
    public Produce(string topic, Bytes? key, Bytes? value) : this(topic, [new NewRecord(key, value)])
    {
    }

    /// <summary>Null: the key of each record chooses its partition.</summary>
    public int? Partition { get; init; }

    /// <summary>Stores the records as one batch of an idempotent producer, which the partition itself recognizes when it is repeated. It
    /// needs a <see cref="Partition"/>.</summary>
    public ProducerSequence? Sequence { get; init; }
}

/// <summary>Numbers the records that one producer sends to one partition (KIP-98). Send the next request for a partition when the last one
/// is answered, and repeat a request until then, at any broker.</summary>
/// <param name="ProducerId">From <see cref="ProducerInitialized"/>.</param>
/// <param name="First">The number of records that this producer has stored in this partition before. The partition takes a request
/// with the numbers of one of the last five for its repetition, whatever its records are.</param>
public sealed record ProducerSequence(long ProducerId, long First);

/// <summary>All replicas in sync have the records.</summary>
/// <param name="Positions">One for each record, in the order of the request. In a topic with <c>delivery.delay.ms</c> each offset is
/// -1.</param>
public sealed record Produced(Guid RequestId, IReadOnlyList<RecordPosition> Positions) : Answer(RequestId)
{
    /// <summary>The partition of the first record.</summary>
    public int Partition => Positions[0].Partition;

    /// <summary>The offset of the first record.</summary>
    public long Offset => Positions[0].Offset;
}

public readonly record struct RecordPosition(int Partition, long Offset);

/// <summary>Requests an id for <see cref="ProducerSequence"/>. Answered by <see cref="ProducerInitialized"/>.</summary>
public sealed record InitProducer : Request;

/// <param name="ProducerId">No other producer of the cluster has this id. It is valid at all brokers.</param>
public sealed record ProducerInitialized(Guid RequestId, long ProducerId) : Answer(RequestId);
