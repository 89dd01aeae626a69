using ActorBroker.Backups;
using ActorBroker.Core.Backups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Repair;

namespace ActorBroker.Mirroring.Restoring;

/// <summary>Reads a partition of a recovery point, one segment at a time, and downloads the next segment meanwhile. Not
/// thread-safe.</summary>
/// <param name="log">The partition in the cluster that was backed up.</param>
internal sealed class StoredPartition(RestoreSource source, TopicIdPartition log, TimeProvider time, CancellationToken cancellation)
    : ILogSource
{
    private List<StoredSegment>? _segments;

    /// <summary>The download that was started ahead, with the index of its segment.</summary>
    private (int Index, Task<byte[]> Content)? _ahead;

    /// <summary>Held from the first download until the end of the partition.</summary>
    private IDisposable? _turn;

    /// <summary>True once the caller has asked for the end, and so has learned the final bounds.</summary>
    private bool _hasReadEnd;

    /// <returns>Never null. A recovery point doesn't grow, so a second read at its end waits until it is cancelled.</returns>
    /// <exception cref="InvalidDataException">An object is missing or corrupt.</exception>
    public async Task<SourceBatches?> ReadAsync(Offset from)
    {
        var (store, plan) = await source.LoadAsync(cancellation).ConfigureAwait(false);
        var chain = plan.ChainOf(log);
        if (from >= chain.End && _hasReadEnd) await Task.Delay(Timeout.InfiniteTimeSpan, time, cancellation).ConfigureAwait(false);
        _hasReadEnd = from >= chain.End;
        from = Offset.Max(from, chain.Start);
        var batches = ReadOnlyMemory<byte>.Empty;
        if (from < chain.End) batches = await ReadSegmentAsync(store, chain, from).ConfigureAwait(false);
        else Dispose();
        return new(from, batches, chain.End) { LogStart = chain.Start };
    }

    public void Dispose()
    {
        _ahead = null;
        _turn?.Dispose();
        _turn = null;
    }

    /// <summary>Returns the batches that end after an offset. If compaction has left none, an empty batch takes their place.</summary>
    private static ReadOnlyMemory<byte> After(Offset from, byte[] content, StoredSegment segment)
    {
        foreach (var batch in new RecordBatches(content))
            if (batch.Header.NextOffset > from) return content.AsMemory(batch.Position);
        return RecordBatchHeader.EmptyBatch(segment.To + -1, segment.To, Epoch.None);
    }

    private async Task<ReadOnlyMemory<byte>> ReadSegmentAsync(BackupStore store, SegmentChain chain, Offset from)
    {
        _turn ??= await source.Readers.TakeAsync(cancellation).ConfigureAwait(false);
        _segments ??= await ResolveAsync(store, chain).ConfigureAwait(false);
        var isAhead = _ahead is var (next, _) && _segments[next].From <= from && from < _segments[next].To;
        var index = isAhead ? _ahead!.Value.Index : _segments.FindIndex(segment => segment.To > from);
        var download = isAhead ? _ahead!.Value.Content : store.GetSegmentAsync(log, _segments[index], cancellation);
        _ahead = index + 1 < _segments.Count ? (index + 1, store.GetSegmentAsync(log, _segments[index + 1], cancellation)) : null;
        return After(from, await download.ConfigureAwait(false), _segments[index]);
    }

    private async Task<List<StoredSegment>> ResolveAsync(BackupStore store, SegmentChain chain)
    {
        var segments = chain.Resolve(await store.ListSegmentsAsync(log, cancellation).ConfigureAwait(false), out var missingBefore);
        return missingBefore.IsNone ? segments : throw new InvalidDataException(store.DescribeMissing(log, missingBefore));
    }
}
