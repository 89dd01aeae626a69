namespace ActorBroker.Schemas.Protobuf;

/// <summary>The prefix with which Confluent's serializers select a message of the schema: a count and that many positions, all as zigzag
/// varints. A count of 0 is short for the first message.</summary>
internal static class MessageIndexes
{
    /// <returns>Null if the indexes are malformed or don't identify a message.</returns>
    public static ProtoMessage? Read(ProtoFile file, ReadOnlySpan<byte> payload, out ReadOnlySpan<byte> body)
    {
        body = default;
        var reader = new ProtoReader(payload);
        if (!TryReadNonNegative(ref reader, out var count) || file.Messages.Count == 0) return null;
        var message = file.Messages[0];
        var candidates = file.Messages;
        for (; count > 0; count--)
        {
            if (!TryReadNonNegative(ref reader, out var index) || index >= (ulong)candidates.Count) return null;
            message = candidates[(int)index];
            candidates = message.Nested;
        }
        body = payload[reader.Position..];
        return message;
    }

    public static void Write(ProtoWriter writer, ProtoMessage message)
    {
        var indexes = message.Indexes is [0] ? [] : message.Indexes;
        writer.WriteVarint((ulong)indexes.Length << 1);
        foreach (var index in indexes) writer.WriteVarint((ulong)index << 1);
    }

    private static bool TryReadNonNegative(ref ProtoReader reader, out ulong value)
    {
        var isRead = reader.TryReadVarint(out var zigzag);
        value = zigzag >> 1;
        return isRead && (zigzag & 1) == 0;
    }
}
