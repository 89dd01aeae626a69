using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// Each epoch has one leader, and the high watermark never decreases: neither within an epoch nor from one epoch to the next. A
/// former leader that has not received the new metadata yet may still return an old one for its own epoch.
/// </summary>
internal static class LeadershipChecker
{
    public static IEnumerable<Anomaly> Leaders(IEnumerable<LeaderSeen> seen) =>
        seen.GroupBy(s => (s.Partition, s.Epoch)).Select(leaders => leaders.OrderBy(s => s.Leader).ToList())
            .Where(leaders => leaders.Count > 1)
            .Select(leaders => new TwoLeaders(leaders[0].Partition, leaders[0].Epoch, leaders[0].Leader, leaders[1].Leader));

    public static IEnumerable<Anomaly> Ends(ImmutableArray<EndSeen> seen) =>
        seen.GroupBy(s => s.Partition).SelectMany(ofPartition =>
        {
            var anomalies = new List<Anomaly>();
            var before = Offset.None;
            foreach (var epoch in ofPartition.GroupBy(s => s.Epoch).OrderBy(epoch => epoch.Key))
            {
                anomalies.AddRange(InEpoch(epoch, before));
                before = Offset.Max(before, epoch.Select(s => s.Offset).Aggregate(Offset.Max));
            }
            return anomalies;
        });

    private static IEnumerable<Anomaly> InEpoch(IEnumerable<EndSeen> epoch, Offset before)
    {
        var byEnd = epoch.OrderBy(s => s.EndedNs).ToList();
        var ended = 0;
        var highest = before;
        foreach (var later in byEnd.OrderBy(s => s.StartedNs))
        {
            for (; ended < byEnd.Count && byEnd[ended].EndedNs < later.StartedNs; ended++)
                highest = Offset.Max(highest, byEnd[ended].Offset);
            if (later.Offset < highest) yield return new HighWatermarkWentBack(later.Partition, highest, later.Offset, later.Epoch);
        }
    }
}
