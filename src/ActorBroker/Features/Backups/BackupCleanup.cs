using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Backups;

/// <summary>Deletes expired recovery points and the segments that only they needed, and notices segments that have disappeared. It must not
/// run during an upload of the same backup.</summary>
/// <param name="confirmCoordinator">Throws unless this broker is still the coordinator. Otherwise a missing object proves nothing, because
/// the successor may have expired it.</param>
internal sealed class BackupCleanup(
    BackupImage backup, BackupStore store, BackupChains chains, long nowMs, Func<Task> confirmCoordinator, CancellationToken stopped)
{
    private const int ConcurrentCalls = 16;

    /// <param name="points">All points, oldest first.</param>
    /// <param name="latest">The last of them.</param>
    /// <param name="image">The metadata of that point.</param>
    /// <param name="current">The current metadata.</param>
    public async Task RunAsync(List<PointName> points, RecoveryPoint latest, MetadataImage image, MetadataImage current)
    {
        var expired = BackupRetention.CountExpired(points, backup, current, nowMs);
        var retention = new BackupRetention([.. await ReadOldestAsync(points[expired..^1]).ConfigureAwait(false), latest]);
        // The points go first, so that an interrupted cleanup leaves none without its segments.
        await ForEachAsync(points[..expired], point => store.DeletePointAsync(point, stopped)).ConfigureAwait(false);

        var needed = latest.Logs.ToDictionary(log => log.Log, log => log.Chain);
        var indexed = await store.ListLogsAsync(stopped).ConfigureAwait(false);
        var logs = indexed.Union(latest.Logs.Where(log => log.Chain.Start < log.Chain.End).Select(log => log.Log));
        foreach (var some in logs.Chunk(ConcurrentCalls))
        {
            var listings = await Task.WhenAll(some.Select(log => store.ListSegmentsAsync(log, stopped))).ConfigureAwait(false);
            foreach (var (log, segments) in some.Zip(listings))
            {
                if (needed.TryGetValue(log, out var chain)) await CheckAsync(log, chain, segments, image).ConfigureAwait(false);
                var unneeded = segments.FindAll(segment => !retention.IsNeeded(log, segment));
                await ForEachAsync(unneeded, segment => store.DeleteSegmentAsync(log, segment, stopped)).ConfigureAwait(false);
                await store.DiscardUnfinishedAsync(log, stopped).ConfigureAwait(false);
                if (unneeded.Count == segments.Count && !retention.Contains(log))
                    await store.RemoveLogAsync(log, stopped).ConfigureAwait(false);
            }
        }
    }

    private static async Task ForEachAsync<T>(List<T> items, Func<T, Task> call)
    {
        foreach (var some in items.Chunk(ConcurrentCalls)) await Task.WhenAll(some.Select(call)).ConfigureAwait(false);
    }

    /// <summary>An unreadable point can't be restored, so it needs no segments.</summary>
    private async Task<List<RecoveryPoint>> ReadOldestAsync(List<PointName> retained)
    {
        List<RecoveryPoint> oldest = [];
        foreach (var name in retained.TakeWhile(_ => oldest.Count < BackupRetention.OldestPoints))
        {
            try
            {
                oldest.Add(await store.GetPointAsync(name, stopped).ConfigureAwait(false));
            }
            catch (InvalidDataException e)
            {
                await confirmCoordinator().ConfigureAwait(false);
                chains.AddLoss(e.Message, nowMs);
            }
        }
        return oldest;
    }

    private async Task CheckAsync(TopicIdPartition log, SegmentChain chain, List<StoredSegment> segments, MetadataImage image)
    {
        chain.Resolve(segments, out var missingBefore);
        if (missingBefore.IsNone) return;
        await confirmCoordinator().ConfigureAwait(false);
        chains.Forget(log);
        var partition = new TopicPartition(image.Topic(log.Topic)!.Name, log.Partition);
        chains.AddLoss(
            $"{store.DescribeMissing(log, missingBefore)} Recovery points up to {PointName.TextOf(nowMs)} may not be able to restore "
            + $"partition '{partition}'. Later ones have a new copy of it.",
            nowMs);
    }
}
