using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Storage;

/// <summary>Bytes that have the form of a Kafka batch and match their CRC. The CRC covers neither the offset nor the leader
/// epoch.</summary>
/// <param name="Position">The start in the file or the response.</param>
internal sealed record RawBatch(int Position, RecordBatchHeader Header, byte[] Bytes)
{
    public int End => Position + Bytes.Length;

    /// <summary>Finds the batches at any position, whatever lies between them.</summary>
    public static List<RawBatch> AllIn(ReadOnlySpan<byte> bytes)
    {
        List<RawBatch> batches = [];
        for (var position = 0; position + RecordBatchHeader.SizeBytes <= bytes.Length;)
        {
            var batch = At(bytes, position);
            if (batch is not null) batches.Add(batch);
            position = batch?.End ?? position + 1;
        }
        return batches;
    }

    /// <returns>Null if no batch starts at the position.</returns>
    public static RawBatch? At(ReadOnlySpan<byte> bytes, int position)
    {
        var rest = bytes[position..];
        if (rest.Length < RecordBatchHeader.SizeBytes || rest[RecordBatchHeader.MagicAt] != RecordBatchHeader.CurrentMagic) return null;
        RecordBatchHeader.TryRead(rest, out var header);
        if (header.TotalBytes < RecordBatchHeader.SizeBytes || header.TotalBytes > rest.Length) return null;
        var batch = rest[..(int)header.TotalBytes];
        return RecordBatchHeader.IsWholeBatch(batch) ? new(position, header, batch.ToArray()) : null;
    }

    public override string ToString() => $"the batch {Header.BaseOffset}-{Header.LastOffset} of epoch {Header.LeaderEpoch}";
}
