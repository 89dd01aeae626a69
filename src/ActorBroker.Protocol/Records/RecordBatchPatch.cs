using System.Buffers.Binary;

namespace ActorBroker.Protocol.Records;

/// <summary>Changes header fields of a batch in place, before the leader appends it.</summary>
internal static class RecordBatchPatch
{
    /// <summary>Sets offset and epoch, which the CRC does not cover.</summary>
    public static void AssignOffset(Span<byte> batch, Offset baseOffset, Epoch leaderEpoch)
    {
        BinaryPrimitives.WriteInt64BigEndian(batch, baseOffset.Value);
        BinaryPrimitives.WriteInt32BigEndian(batch[RecordBatchHeader.LeaderEpochAt..], leaderEpoch.Value);
    }

    /// <summary>
    /// Sets the leader's time (LogAppendTime) and updates the CRC without reading the records.
    /// </summary>
    /// <param name="batch">The whole batch, with a valid CRC.</param>
    public static void StampLogAppendTime(Span<byte> batch, long nowMs)
    {
        var attributes = BinaryPrimitives.ReadInt16BigEndian(batch[RecordBatchHeader.AttributesAt..]);
        Rewrite(batch, (short)(attributes | RecordBatchAttributes.LogAppendTimeBit), baseTimestampMs: null, nowMs);
    }

    /// <summary>Sets both timestamps of the header (CreateTime) and updates the CRC. The records' timestamps move with the base.</summary>
    /// <param name="batch">The whole batch, with a valid CRC.</param>
    public static void SetTimestamps(Span<byte> batch, long baseTimestampMs, long maxTimestampMs)
    {
        var attributes = BinaryPrimitives.ReadInt16BigEndian(batch[RecordBatchHeader.AttributesAt..]);
        Rewrite(batch, (short)(attributes & ~RecordBatchAttributes.LogAppendTimeBit), baseTimestampMs, maxTimestampMs);
    }

    /// <param name="baseTimestampMs">With null the base timestamp does not change.</param>
    private static void Rewrite(Span<byte> batch, short attributes, long? baseTimestampMs, long maxTimestampMs)
    {
        var changed = batch[RecordBatchHeader.AttributesAt..RecordBatchHeader.ProducerIdAt];
        Span<byte> difference = stackalloc byte[RecordBatchHeader.ProducerIdAt - RecordBatchHeader.AttributesAt];
        changed.CopyTo(difference);
        BinaryPrimitives.WriteInt16BigEndian(changed, attributes);
        if (baseTimestampMs is { } first) BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchHeader.BaseTimestampAt..], first);
        BinaryPrimitives.WriteInt64BigEndian(batch[RecordBatchHeader.MaxTimestampAt..], maxTimestampMs);
        for (var i = 0; i < difference.Length; i++) difference[i] ^= changed[i];
        var crc = batch[RecordBatchHeader.CrcAt..];
        BinaryPrimitives.WriteUInt32BigEndian(crc,
            Crc32C.Patch(BinaryPrimitives.ReadUInt32BigEndian(crc), difference, batch.Length - RecordBatchHeader.ProducerIdAt));
    }
}
