using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// A group's committed offset never decreases: a request that starts after a commit was acknowledged finds this offset or a
/// higher one. Requests that overlap in time may have any order.
/// </summary>
internal static class CommitChecker
{
    public static IEnumerable<Anomaly> Check(ImmutableArray<OffsetEvent> events) =>
        events.GroupBy(e => (e.Group, e.Partition)).SelectMany(InOne);

    private static IEnumerable<Anomaly> InOne(IEnumerable<OffsetEvent> events)
    {
        var byEnd = events.OrderBy(e => e.EndedNs).ToList();
        var ended = 0;
        var highest = Offset.None;
        foreach (var later in byEnd.OrderBy(e => e.StartedNs))
        {
            for (; ended < byEnd.Count && byEnd[ended].EndedNs < later.StartedNs; ended++)
                highest = Offset.Max(highest, byEnd[ended].Offset);
            if (later.Offset < highest) yield return new CommitWentBack(later.Group, later.Partition, highest, later.Offset);
        }
    }
}
