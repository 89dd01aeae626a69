namespace ActorBroker.Protocol.Records;

/// <summary>The 16 attribute bits of a batch. Bits 7-15 are unused.</summary>
internal readonly record struct RecordBatchAttributes(short Bits)
{
    private const int CodecMask = 0b111;
    internal const int LogAppendTimeBit = 1 << 3;
    private const int TransactionalBit = 1 << 4;
    private const int ControlBit = 1 << 5;
    private const int DeleteHorizonBit = 1 << 6;

    /// <summary>Bytes of a client may have a number that <see cref="CompressionCodec"/> does not define.</summary>
    public CompressionCodec Codec => (CompressionCodec)(Bits & CodecMask);

    public TimestampType TimestampType => (Bits & LogAppendTimeBit) != 0 ? TimestampType.LogAppendTime : TimestampType.CreateTime;

    public bool IsTransactional => (Bits & TransactionalBit) != 0;

    /// <summary>The batch has a <see cref="ControlRecord"/> instead of a producer's records.</summary>
    public bool IsControl => (Bits & ControlBit) != 0;

    /// <summary>The base timestamp is the time at which compaction may remove the batch's tombstones (KIP-534).</summary>
    public bool HasDeleteHorizon => (Bits & DeleteHorizonBit) != 0;

    public RecordBatchAttributes With(CompressionCodec codec) => new((short)((Bits & ~CodecMask) | (int)codec));

    public RecordBatchAttributes WithDeleteHorizon() => new((short)(Bits | DeleteHorizonBit));

    public RecordBatchAttributes WithoutDeleteHorizon() => new((short)(Bits & ~DeleteHorizonBit));

    public static RecordBatchAttributes Of(
        CompressionCodec codec,
        TimestampType timestampType = TimestampType.CreateTime,
        bool transactional = false,
        bool control = false) =>
        new((short)((int)codec
            | (timestampType == TimestampType.LogAppendTime ? LogAppendTimeBit : 0)
            | (transactional ? TransactionalBit : 0)
            | (control ? ControlBit : 0)));
}

/// <summary>The compression of a batch's records: bits 0-2 of its attributes. The header is never compressed.</summary>
internal enum CompressionCodec
{
    None = 0,
    Gzip = 1,
    Snappy = 2,
    Lz4 = 3,
    Zstd = 4,
}

/// <summary>The source of a batch's timestamps: bit 3 of its attributes (KIP-32).</summary>
internal enum TimestampType
{
    /// <summary>The producer sets the timestamp of each record.</summary>
    CreateTime = 0,

    /// <summary>The leader sets the maximum timestamp at the append, and all records of the batch have it.</summary>
    LogAppendTime = 1,
}
