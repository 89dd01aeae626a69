using System.Buffers.Binary;

namespace ActorBroker.Protocol.Records;

/// <summary>
/// The 61 bytes before a batch's records (record batch version 2, KIP-98). The fields may have any values;
/// <see cref="RecordBatchValidator"/> checks them.
/// </summary>
internal readonly record struct RecordBatchHeader
{
    public const int SizeBytes = 61;
    public const byte CurrentMagic = 2;

    /// <summary>The size of base offset and batch length, which <see cref="LengthAfterPrefix"/> does not include.</summary>
    public const int PrefixBytes = 12;

    /// <summary>The producer of all records that the broker delivers after a delay. Clients' ids count up from 0.</summary>
    public const long DelayedProducerId = long.MaxValue;

    /// <summary>The producer of the batch that <see cref="ResetsProducers"/>.</summary>
    public const long ResetProducerId = long.MaxValue - 1;

    internal const int LengthAt = 8;
    internal const int LeaderEpochAt = 12;
    internal const int MagicAt = 16;
    internal const int CrcAt = 17;

    /// <summary>The CRC covers all bytes from here on, so a change of base offset or leader epoch does not affect it.</summary>
    internal const int AttributesAt = 21;

    /// <summary>The CRC covers the bytes from this position on. Callers need it if they compute the CRC in pieces.</summary>
    public const int CrcCoversFrom = AttributesAt;
    internal const int LastOffsetDeltaAt = 23;
    internal const int BaseTimestampAt = 27;
    internal const int MaxTimestampAt = 35;
    internal const int ProducerIdAt = 43;
    internal const int ProducerEpochAt = 51;
    internal const int BaseSequenceAt = 53;
    internal const int RecordCountAt = 57;

    public Offset BaseOffset { get; init; }

    /// <summary>The number of bytes after the length field.</summary>
    public int LengthAfterPrefix { get; init; }
    public Epoch LeaderEpoch { get; init; }
    public byte Magic { get; init; }
    public uint Crc { get; init; }
    public RecordBatchAttributes Attributes { get; init; }
    public int LastOffsetDelta { get; init; }

    /// <summary>The records have their timestamps relative to this time. With <see cref="RecordBatchAttributes.HasDeleteHorizon"/> it is
    /// the delete horizon.</summary>
    public long BaseTimestampMs { get; init; }
    public long MaxTimestampMs { get; init; }

    /// <summary>The id is -1 if the producer is not idempotent.</summary>
    public long ProducerId { get; init; }
    public short ProducerEpoch { get; init; }
    public int BaseSequence { get; init; }
    public int RecordCount { get; init; }

    /// <summary>The size of the whole batch. It has 64 bits, because the length field may have any value.</summary>
    public long TotalBytes => PrefixBytes + (long)LengthAfterPrefix;

    public Offset LastOffset => BaseOffset + LastOffsetDelta;

    public Offset NextOffset => BaseOffset + LastOffsetDelta + 1;

    public bool HasProducerId => ProducerId >= 0;

    /// <summary>True for the batch at which a log forgets all earlier producers, because their IDs were assigned by another cluster. It is
    /// an empty batch rather than a control record, which some clients would deliver to the application.</summary>
    public bool ResetsProducers => ProducerId == ResetProducerId;

    /// <summary>The last record's sequence. The sequence after 2147483647 is 0.</summary>
    public int LastSequence => BaseSequence < 0 ? BaseSequence : (int)(((long)BaseSequence + LastOffsetDelta) & int.MaxValue);

    /// <summary>Returns whether the fields could be those of a stored batch within this many bytes. It checks no CRC.</summary>
    public bool Fits(long bytesLeft) =>
        Magic == CurrentMagic && TotalBytes is >= SizeBytes and <= int.MaxValue && TotalBytes <= bytesLeft
        && BaseOffset.Value >= 0 && LastOffsetDelta >= 0 && BaseOffset.Value <= long.MaxValue - LastOffsetDelta - 1 && RecordCount >= 0;

    /// <summary>Reads the header without checks.</summary>
    /// <returns>False if there are fewer than 61 bytes.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out RecordBatchHeader header)
    {
        if (bytes.Length < SizeBytes)
        {
            header = default;
            return false;
        }
        bytes = bytes[..SizeBytes];
        header = new RecordBatchHeader
        {
            BaseOffset = new(BinaryPrimitives.ReadInt64BigEndian(bytes)),
            LengthAfterPrefix = BinaryPrimitives.ReadInt32BigEndian(bytes[LengthAt..]),
            LeaderEpoch = new(BinaryPrimitives.ReadInt32BigEndian(bytes[LeaderEpochAt..])),
            Magic = bytes[MagicAt],
            Crc = BinaryPrimitives.ReadUInt32BigEndian(bytes[CrcAt..]),
            Attributes = new(BinaryPrimitives.ReadInt16BigEndian(bytes[AttributesAt..])),
            LastOffsetDelta = BinaryPrimitives.ReadInt32BigEndian(bytes[LastOffsetDeltaAt..]),
            BaseTimestampMs = BinaryPrimitives.ReadInt64BigEndian(bytes[BaseTimestampAt..]),
            MaxTimestampMs = BinaryPrimitives.ReadInt64BigEndian(bytes[MaxTimestampAt..]),
            ProducerId = BinaryPrimitives.ReadInt64BigEndian(bytes[ProducerIdAt..]),
            ProducerEpoch = BinaryPrimitives.ReadInt16BigEndian(bytes[ProducerEpochAt..]),
            BaseSequence = BinaryPrimitives.ReadInt32BigEndian(bytes[BaseSequenceAt..]),
            RecordCount = BinaryPrimitives.ReadInt32BigEndian(bytes[RecordCountAt..]),
        };
        return true;
    }

    /// <summary>Writes the 61 bytes; the CRC is that of the field.</summary>
    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteInt64BigEndian(bytes, BaseOffset.Value);
        BinaryPrimitives.WriteInt32BigEndian(bytes[LengthAt..], LengthAfterPrefix);
        BinaryPrimitives.WriteInt32BigEndian(bytes[LeaderEpochAt..], LeaderEpoch.Value);
        bytes[MagicAt] = Magic;
        BinaryPrimitives.WriteUInt32BigEndian(bytes[CrcAt..], Crc);
        BinaryPrimitives.WriteInt16BigEndian(bytes[AttributesAt..], Attributes.Bits);
        BinaryPrimitives.WriteInt32BigEndian(bytes[LastOffsetDeltaAt..], LastOffsetDelta);
        BinaryPrimitives.WriteInt64BigEndian(bytes[BaseTimestampAt..], BaseTimestampMs);
        BinaryPrimitives.WriteInt64BigEndian(bytes[MaxTimestampAt..], MaxTimestampMs);
        BinaryPrimitives.WriteInt64BigEndian(bytes[ProducerIdAt..], ProducerId);
        BinaryPrimitives.WriteInt16BigEndian(bytes[ProducerEpochAt..], ProducerEpoch);
        BinaryPrimitives.WriteInt32BigEndian(bytes[BaseSequenceAt..], BaseSequence);
        BinaryPrimitives.WriteInt32BigEndian(bytes[RecordCountAt..], RecordCount);
    }

    /// <summary>Returns a whole batch without records, which occupies the offsets from <paramref name="from"/> up to
    /// <paramref name="to"/>. Consumers and followers step over it, as they do over the empty batches that compaction leaves.</summary>
    /// <exception cref="OverflowException">One batch can't cover that many offsets.</exception>
    public static byte[] EmptyBatch(Offset from, Offset to, Epoch leaderEpoch, long producerId = -1)
    {
        var batch = new byte[SizeBytes];
        var header = new RecordBatchHeader
        {
            BaseOffset = from,
            LengthAfterPrefix = SizeBytes - PrefixBytes,
            LeaderEpoch = leaderEpoch,
            Magic = CurrentMagic,
            LastOffsetDelta = checked((int)(to - from - 1)),
            BaseTimestampMs = -1,
            MaxTimestampMs = -1,
            ProducerId = producerId,
            ProducerEpoch = producerId < 0 ? (short)-1 : (short)0,
            BaseSequence = -1,
        };
        header.Write(batch);
        (header with { Crc = ComputeCrc(batch) }).Write(batch);
        return batch;
    }

    /// <summary>Computes the CRC that the header of a whole batch should have.</summary>
    public static uint ComputeCrc(ReadOnlySpan<byte> batch) => Crc32C.Compute(batch[AttributesAt..]);

    /// <summary>Returns whether the bytes are exactly one undamaged batch.</summary>
    public static bool IsWholeBatch(ReadOnlySpan<byte> bytes) =>
        TryRead(bytes, out var header) && header.TotalBytes == bytes.Length && header.Crc == ComputeCrc(bytes);
}
