namespace ActorBroker.Protocol.Kafka;

/// <summary>
/// ReadKey: key 1002, version 0, flexible. Only in ActorBroker: the committed records of one key, in the order of their offsets. Sent to
/// the leader of a partition whose topic has <c>key.index.enable</c>.
/// </summary>
public sealed record ReadKeyRequest(string Topic, int Partition, byte[] RecordKey) : IRequest<ReadKeyRequest, ReadKeyResponse>
{
    /// <summary>A value of <see cref="FromSequence"/>: all records, also those without a sequence number and deletion markers.</summary>
    public const long AllRecords = 0;

    /// <summary>A value of <see cref="FromSequence"/>: only the last record that the isolation level shows.</summary>
    public const long LastRecord = -1;

    public static ApiKey Key => ApiKey.ReadKey;

    /// <summary>Records before this offset are left out.</summary>
    public Offset FromOffset { get; init; } = Offset.Zero;

    /// <summary>From 1 on: only records with this sequence number or a higher one, and none that a marker has deleted.</summary>
    public long FromSequence { get; init; }

    /// <summary>The response ends with the batch that exceeds this size; 0: it has no records, but the key's sequence numbers.</summary>
    public int MaxBytes { get; init; } = 1 << 20;

    public IsolationLevel IsolationLevel { get; init; }

    public static ReadKeyRequest Read(ref WireReader wire, short version)
    {
        var request = new ReadKeyRequest(wire.String(flexible: true), wire.Int32(), wire.Bytes(flexible: true))
        {
            FromOffset = wire.Offset(),
            FromSequence = wire.Int64(),
            MaxBytes = wire.Int32(),
            IsolationLevel = (IsolationLevel)wire.Int8(),
        };
        wire.SkipTags();
        return request;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.String(Topic, flexible: true);
        wire.Int32(Partition);
        wire.Bytes(RecordKey, flexible: true);
        wire.Offset(FromOffset);
        wire.Int64(FromSequence);
        wire.Int32(MaxBytes);
        wire.Int8((sbyte)IsolationLevel);
        wire.NoTags();
    }
}

/// <summary>ReadKey: key 1002, version 0, flexible.</summary>
/// <param name="ErrorCode">INVALID_CONFIG: the topic has no key index.</param>
public sealed record ReadKeyResponse(ErrorCode ErrorCode, string? ErrorMessage = null) : IWireValue<ReadKeyResponse>
{
    public int ThrottleTimeMs { get; init; }

    /// <summary>The highest sequence number of the key, also if its record is deleted; 0: it has none.</summary>
    public long LastSequence { get; init; }

    /// <summary>Markers have deleted the records up to this sequence number. The value may be lower if that makes no difference to the
    /// records from <see cref="ReadKeyRequest.FromSequence"/> on.</summary>
    public long DeletedTo { get; init; }

    /// <summary>The response describes the log before this offset: the high watermark, or the last stable offset.</summary>
    public Offset EndOffset { get; init; } = Offset.None;

    /// <summary>The offset from which to ask for the other records; <see cref="EndOffset"/>: there are none.</summary>
    public Offset NextOffset { get; init; } = Offset.None;

    /// <summary>Large batches may be compressed. All have only the key's records, with their offsets and timestamps.</summary>
    public byte[] Records { get; init; } = [];

    public static ReadKeyResponse Read(ref WireReader wire, short version)
    {
        var throttle = wire.Int32();
        var response = new ReadKeyResponse(wire.ErrorCode(), wire.NullableString(flexible: true))
        {
            ThrottleTimeMs = throttle,
            LastSequence = wire.Int64(),
            DeletedTo = wire.Int64(),
            EndOffset = wire.Offset(),
            NextOffset = wire.Offset(),
            Records = wire.Bytes(flexible: true),
        };
        wire.SkipTags();
        return response;
    }

    public void Write(WireWriter wire, short version)
    {
        wire.ThrottleTime(ThrottleTimeMs);
        wire.ErrorCode(ErrorCode);
        wire.NullableString(ErrorMessage, flexible: true);
        wire.Int64(LastSequence);
        wire.Int64(DeletedTo);
        wire.Offset(EndOffset);
        wire.Offset(NextOffset);
        wire.Bytes(Records, flexible: true);
        wire.NoTags();
    }
}
