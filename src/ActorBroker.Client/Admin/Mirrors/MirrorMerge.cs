using ActorBroker.Protocol;
using static ActorBroker.Protocol.Kafka.DescribeMirrorsResponse;

namespace ActorBroker.Client.Admin;

/// <summary>Combines the brokers' descriptions of mirrors. Each broker knows the progress of only the partitions that it leads, and may
/// have older metadata than the others.</summary>
internal static class MirrorMerge
{
    /// <returns>The mirrors, ordered by name.</returns>
    public static List<MirrorInfo> Of(PartialResult<Mirror[]> reports)
    {
        int[] unavailable = [.. reports.Unavailable.Select(each => each.Broker.Value)];
        var mirrors = reports.Items.SelectMany(each => each.Value).GroupBy(mirror => mirror.Name);
        return [.. mirrors.OrderBy(same => same.Key, StringComparer.Ordinal).Select(same => MirrorOf([.. same], unavailable))];
    }

    private static MirrorInfo MirrorOf(Mirror[] reports, int[] unavailable)
    {
        var first = reports[0];
        var topics = reports.SelectMany(mirror => mirror.Topics).GroupBy(topic => topic.Name)
            .OrderBy(same => same.Key, StringComparer.Ordinal).Select(TopicOf);
        // Two brokers may briefly both coordinate the mirror.
        var sync = reports.Select(mirror => mirror.Sync).OfType<Sync>().MaxBy(each => each.SucceededAtMs);
        return new(
            first.Name, reports.Min(mirror => mirror.State), first.SourceClusterId,
            first.Options.ToDictionary(option => option.Key, option => option.Value), [.. topics], sync is null ? null : SyncOf(sync),
            unavailable);
    }

    private static MirroredTopicInfo TopicOf(IGrouping<string, Topic> reports)
    {
        var partitions = Enumerable.Range(0, reports.Max(topic => topic.Partitions.Length)).Select(index =>
            PartitionOf(index, reports.Where(topic => index < topic.Partitions.Length).Select(topic => topic.Partitions[index])));
        return new(reports.Key, reports.Min(topic => topic.Phase), [.. partitions]);
    }

    /// <summary>Only a leader reports an end offset, and a former leader's is never higher than its successor's for long.</summary>
    private static MirroredPartitionInfo PartitionOf(int index, IEnumerable<Partition> reports)
    {
        var best = reports.OrderByDescending(each => each.EndOffset.Value).ThenByDescending(each => each.Problem is not null).First();
        return new(index, ValueOf(best.EndOffset), ValueOf(best.SourceEndOffset), best.Problem, best.NeedsOperator);
    }

    private static MirrorSyncInfo SyncOf(Sync sync) => new(
        sync.SucceededAtMs < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(sync.SucceededAtMs), sync.Problems, sync.Warnings,
        sync.PromotionBlocker);

    private static long? ValueOf(Offset offset) => offset.IsNone ? null : offset.Value;
}
