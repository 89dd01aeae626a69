using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Backups;

/// <summary>Decides which objects of a backup are no longer needed.</summary>
/// <remarks>A partition's generation never goes back, nor does the start within one. The oldest retained points therefore show what
/// all later ones need, however many there are.</remarks>
/// <param name="retained">The oldest retained points and the latest one, in order. Several old points are used, because a coordinator that
/// was being replaced may have written one that its successor didn't build on.</param>
internal sealed class BackupRetention(IReadOnlyList<RecoveryPoint> retained)
{
    /// <summary>The number of old points to pass to the constructor.</summary>
    public const int OldestPoints = 3;

    private readonly ILookup<TopicIdPartition, SegmentChain> _chains =
        retained.SelectMany(point => point.Logs).ToLookup(log => log.Log, log => log.Chain);

    /// <summary>Returns how many of the first points have expired. A point expires only once enough newer ones have replaced it, so neither
    /// a wrong clock nor a long outage can wipe out the history.</summary>
    /// <param name="points">All points, in order.</param>
    /// <param name="image">Has the restores in this cluster, whose points don't expire while they run.</param>
    public static int CountExpired(IReadOnlyList<PointName> points, BackupImage backup, MetadataImage image, long nowMs)
    {
        var inUse = image.Mirrors.ByName.Values.Where(mirror => mirror is { IsRestore: true, State: not MirrorState.Promoted })
            .Select(mirror => PointName.Parse(mirror.Options[MirrorImage.BackupPointKey])).ToHashSet();
        var kept = Math.Max(backup.RetentionMs / backup.IntervalMs, 1);
        var count = 0;
        for (var next = 1; next < points.Count; next++)
        {
            // The age of a point from the future is unknown, so the next one that has an age decides.
            if (points[next].TimeMs > nowMs) continue;
            if (nowMs - points[next].TimeMs < backup.RetentionMs) break;
            while (count < next && count + kept < points.Count && !inUse.Contains(points[count])) count++;
        }
        return count;
    }

    /// <summary>True if one of the given points has the partition.</summary>
    public bool Contains(TopicIdPartition log) => _chains.Contains(log);

    public bool IsNeeded(TopicIdPartition log, StoredSegment segment) => segment.Generation > retained[0].Name.Round
        || _chains[log].Any(
            chain => segment.Generation > chain.Generation || (segment.Generation == chain.Generation && segment.To > chain.Start));
}
