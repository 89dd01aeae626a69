namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads the committed records of one key, in the order of their offsets. Only ActorBroker has this API. The client sends the
/// request to the leader of a partition whose topic has <c>key.index.enable</c>.</summary>
[KafkaRequest<ReadKeyResponse>(1002, "0", Flexible = "0+")]
internal sealed partial record ReadKeyRequest(string Topic, int Partition, byte[] RecordKey)
{
    /// <summary>This <see cref="FromSequence"/> asks only for the last record that the isolation level shows.</summary>
    public const long LastRecord = -1;

    /// <summary>Records before this offset are left out.</summary>
    public Offset FromOffset { get; init; } = Offset.Zero;

    /// <summary>A value from 1 on asks only for the records with this sequence number or a higher one that no marker has deleted.
    /// 0 asks for all records, also for deletion markers and records without a sequence number.</summary>
    public long FromSequence { get; init; }

    /// <summary>The response ends with the batch that exceeds this size. With 0 it has no records, but only the key's sequence
    /// numbers.</summary>
    public int MaxBytes { get; init; } = 1 << 20;

    public IsolationLevel IsolationLevel { get; init; }
}

/// <param name="ErrorCode">The error is INVALID_CONFIG if the topic has no key index.</param>
internal sealed partial record ReadKeyResponse(ErrorCode ErrorCode, string? ErrorMessage = null)
{
    [First] public int ThrottleTimeMs { get; init; }

    /// <summary>The highest sequence number of the key, also if its record is deleted. It is 0 if the key has none.</summary>
    public long LastSequence { get; init; }

    /// <summary>Markers have deleted the records up to this sequence number. The value may be lower if that makes no difference to the
    /// records from <see cref="ReadKeyRequest.FromSequence"/> on.</summary>
    public long DeletedTo { get; init; }

    /// <summary>The response describes the log before this offset: the high watermark, or the last stable offset.</summary>
    public Offset EndOffset { get; init; } = Offset.None;

    /// <summary>The offset from which the client asks for the other records. It equals <see cref="EndOffset"/> if there are none.</summary>
    public Offset NextOffset { get; init; } = Offset.None;

    /// <summary>The batches have only the key's records, with their offsets and timestamps. Large batches may be compressed.</summary>
    public byte[] Records { get; init; } = [];
}
