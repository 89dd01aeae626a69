using System.Buffers;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Segments;

/// <summary>Reads the whole batches of a file forward, in chunks. The memory is at most twice the largest batch.</summary>
internal sealed class BatchReader(int chunkBytes) : IDisposable
{
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(chunkBytes);

    /// <summary>Reads at least one batch, and as many as fit into a chunk.</summary>
    /// <param name="position">The start of a batch.</param>
    /// <param name="end">The end of the file's valid bytes.</param>
    /// <returns>Whole batches, which are valid until the next call. The span is empty if the next bytes are not a whole batch.</returns>
    public ReadOnlySpan<byte> Read(ILogFile file, long position, long end)
    {
        var count = file.ReadBatches(_bytes.AsSpan(0, (int)Math.Min(chunkBytes, end - position)), position);
        if (!RecordBatchHeader.TryRead(_bytes.AsSpan(0, count), out var first) || !BatchCursor.IsPlausible(first, end - position))
            return [];
        if (first.TotalBytes > count)
        {
            if (first.TotalBytes > _bytes.Length)
            {
                ArrayPool<byte>.Shared.Return(_bytes);
                _bytes = [];
                _bytes = ArrayPool<byte>.Shared.Rent((int)first.TotalBytes);
            }
            count = file.ReadBatches(_bytes.AsSpan(0, (int)first.TotalBytes), position);
            return count == first.TotalBytes ? _bytes.AsSpan(0, count) : [];
        }
        var whole = 0;
        foreach (var batch in new RecordBatches(_bytes.AsSpan(0, count))) whole += batch.Bytes.Length;
        return _bytes.AsSpan(0, whole);
    }

    public void Dispose()
    {
        var bytes = _bytes;
        _bytes = [];
        if (bytes.Length > 0) ArrayPool<byte>.Shared.Return(bytes);
    }
}
