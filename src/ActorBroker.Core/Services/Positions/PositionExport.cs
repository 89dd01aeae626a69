using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Positions;

/// <summary>Pages through the positions that a mirror copies. See <see cref="ExportPositionsRequest"/>.</summary>
internal static class PositionExport
{
    /// <summary>A response must fit into a message between brokers. A page's key counts as <see cref="KeyRanges"/> ranges.</summary>
    private const int MaxRanges = 30_000;

    private const int KeyRanges = 16;

    /// <param name="shareGroup">A share group, or null for the queue or exchange of the cursor's topic.</param>
    /// <param name="next">Where to continue in the cursor's partition, or none for its start.</param>
    public static List<PositionRecord> Read(
        PositionTable table, string? shareGroup, TopicIdPartition cursor, Offset next, long nowMs, out bool hasMore)
    {
        var selected =
            from each in table.Positions
            where shareGroup is null
                ? each.Key.Kind is OwnerKind.Queue or OwnerKind.Exchange && each.Key.Topic == cursor.Topic
                : each.Key.Kind is OwnerKind.ShareGroup && each.Key.Owner == shareGroup
            where (each.Key.Topic.Value, each.Key.Partition).CompareTo((cursor.Topic.Value, cursor.Partition)) >= 0
            orderby each.Key.Topic.Value, each.Key.Partition
            select each;
        List<PositionRecord> pages = [];
        var left = MaxRanges;
        foreach (var (key, position) in selected)
        {
            var continues = !next.IsNone && key.Topic == cursor.Topic && key.Partition == cursor.Partition;
            var page = position.PageAt(key, nowMs, continues ? next : position.Start, left);
            pages.Add(page with { Last = LastUpdate.None with { Lagging = page.Last.Lagging } });
            left -= page.Stored.State.Ranges.Length + KeyRanges;
            if (left <= 0) break;
        }
        hasMore = left <= 0;
        return pages;
    }
}
