using System.Buffers.Binary;

namespace ActorBroker.Protocol.Records;

/// <summary>The end of a transaction (KIP-98).</summary>
internal enum ControlRecordType : short
{
    Abort = 0,
    Commit = 1,
}

/// <summary>The only record of a control batch, which ends a transaction.</summary>
internal readonly record struct ControlRecord(ControlRecordType Type, int CoordinatorEpoch)
{
    private const short Version = 0;

    /// <summary>A whole control batch for one partition. The append assigns its offset.</summary>
    public byte[] ToBatch(long timestampMs, long producerId, short producerEpoch)
    {
        var key = new byte[4];
        BinaryPrimitives.WriteInt16BigEndian(key, Version);
        BinaryPrimitives.WriteInt16BigEndian(key.AsSpan(2), (short)Type);
        var value = new byte[6];
        BinaryPrimitives.WriteInt16BigEndian(value, Version);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(2), CoordinatorEpoch);
        using var builder = new RecordBatchBuilder(
            new() { ProducerId = producerId, ProducerEpoch = producerEpoch, IsTransactional = true, IsControl = true });
        builder.Append(timestampMs, key, value);
        return builder.Build();
    }

    /// <summary>Reads the record of a whole control batch.</summary>
    /// <returns>Null if the bytes are no marker of a transaction. Readers must ignore such a batch.</returns>
    public static ControlRecord? Of(ReadOnlySpan<byte> batch)
    {
        using var records = RecordBatchReader.Open(batch, maxDecompressedBytes: 1 << 10);
        foreach (var record in records)
            if (TryRead(record, out var control)) return control;
        return null;
    }

    /// <summary>Reads a control batch's record. Later versions may only add fields at the end.</summary>
    /// <returns>False if the record has another type. Readers must ignore such a record.</returns>
    public static bool TryRead(in RecordView record, out ControlRecord control)
    {
        control = default;
        if (record.Key.Length < 4 || record.Value.Length < 6) return false;
        var type = BinaryPrimitives.ReadInt16BigEndian(record.Key[2..]);
        if (type is not ((short)ControlRecordType.Abort or (short)ControlRecordType.Commit)) return false;
        control = new((ControlRecordType)type, BinaryPrimitives.ReadInt32BigEndian(record.Value[2..]));
        return true;
    }
}
