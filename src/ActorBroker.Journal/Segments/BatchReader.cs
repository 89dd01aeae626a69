using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Frames;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;

namespace ActorBroker.Journal.Segments;

/// <summary>Copies the intact batches of a segment into memory, in chunks. The memory is at most a chunk and the largest batch.</summary>
internal sealed class BatchReader(int chunkBytes) : IDisposable
{
    private readonly PooledBuffer _batches = new();

    /// <summary>Reads at least one batch, and as many consecutive ones as fit into a chunk.</summary>
    /// <param name="position">The start of a batch. It moves past corrupt bytes whose offsets are deleted.</param>
    /// <param name="logStart">Nothing repairs the offsets below it.</param>
    /// <param name="corrupt">Receives the corrupt offsets before the method throws.</param>
    /// <returns>Batches that are valid until the next call. The span is empty only if the segment has no further ones.</returns>
    /// <exception cref="LogStorageException">The first batch is corrupt.</exception>
    public ReadOnlySpan<byte> Read(LogSegment segment, ref long position, Offset logStart, Action<OffsetRange>? corrupt = null)
    {
        _batches.Clear();
        using var walk = segment.Walk(FrameKey.OfPosition(position), LeaderEpochs.Empty, chunkBytes);
        while (_batches.Length < chunkBytes)
        {
            var isFound = walk.MoveNext();
            if (isFound && walk.Position < position) continue;
            if (_batches.Length > 0 && (!isFound || walk.SkippedBytes > 0)) break;
            if (walk.Position > position + _batches.Length)
            {
                if (!walk.Gap.IsEmpty && walk.Gap.To > logStart)
                {
                    corrupt?.Invoke(walk.Gap);
                    throw new LogStorageException(
                        LogStorageFailure.Corrupt, segment.Path, $"{segment.Path}: offsets {walk.Gap} are corrupt or missing.");
                }
                position = walk.Position;
            }
            if (!isFound || (_batches.Length > 0 && _batches.Length + walk.Header.TotalBytes > chunkBytes)) break;
            _batches.Write(walk.Bytes);
        }
        return _batches.WrittenSpan;
    }

    /// <summary>Returns the header of the batch at a position, or null if no intact batch starts there.</summary>
    public static RecordBatchHeader? HeaderAt(LogSegment segment, long position)
    {
        using var walk = segment.Walk(FrameKey.OfPosition(position), LeaderEpochs.Empty, neededBytes: 0);
        walk.SkipsPayloads = true;
        while (walk.MoveNext() && walk.Position <= position)
            if (walk.Position == position) return walk.Header;
        return null;
    }

    public void Dispose() => _batches.Dispose();
}
