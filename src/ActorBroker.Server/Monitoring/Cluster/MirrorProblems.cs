using ActorBroker.Client;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

/// <summary>Finds the problems of mirrors. A mirror has at most one of each kind, because an outage affects all its partitions.</summary>
internal static class MirrorProblems
{
    /// <summary>A partition has a gap, or has stopped until an operator acts.</summary>
    public const string FaultKind = "mirror-fault";

    /// <summary>A partition can't be copied at the moment, and its leader keeps retrying.</summary>
    public const string StalledKind = "mirror-stalled";

    /// <summary>Topics, configs, group offsets or ACLs can't be copied.</summary>
    public const string SyncKind = "mirror-sync";

    public static IEnumerable<Problem> Of(MirrorInfo mirror)
    {
        var partitions = mirror.Topics.SelectMany(topic => topic.Partitions, (topic, partition) => (Topic: topic.Name, State: partition))
            .Where(each => each.State.Problem is not null)
            .ToLookup(each => each.State.NeedsOperator, each => $"Partition '{each.Topic}-{each.State.Partition}': {each.State.Problem}");
        if (partitions.Contains(true)) yield return Summarize(FaultKind, mirror, "needs attention", [.. partitions[true]]);
        if (partitions.Contains(false)) yield return Summarize(StalledKind, mirror, "is stalled", [.. partitions[false]]);
        if (mirror.Sync is { Problems: [_, ..] problems }) yield return Summarize(SyncKind, mirror, "is out of sync", problems);
    }

    /// <summary>True if a reading can't tell whether an earlier problem has ended, as when a new leader has yet to reach the
    /// source.</summary>
    /// <param name="mirrors">Null if they are unknown.</param>
    public static bool IsUndecided(Problem earlier, IReadOnlyList<MirrorInfo>? mirrors)
    {
        if (mirrors is null) return true;
        var mirror = mirrors.FirstOrDefault(each => each.Name == earlier.Subject);
        if (mirror is not { State: MirrorState.Running or MirrorState.Promoting }) return false;
        return earlier.Kind switch
        {
            SyncKind => mirror.Sync is null,
            StalledKind => mirror.Topics.Where(topic => topic.Phase is MirrorPhase.Mirroring or MirrorPhase.Draining)
                .Any(topic => topic.Partitions.Any(partition => partition is { Lag: null, NeedsOperator: false })),
            _ => false, // Faults are in the metadata, which every broker has.
        };
    }

    private static Problem Summarize(string kind, MirrorInfo mirror, string condition, IReadOnlyList<string> details)
    {
        var first = details[0].ReplaceLineEndings(" ");
        var more = details.Count > 1 ? $" (and {details.Count - 1} more; see: actorbroker mirror status {mirror.Name})" : "";
        var page = $"#/mirrors/{Uri.EscapeDataString(mirror.Name)}";
        return new(kind, mirror.Name, $"Mirror '{mirror.Name}' {condition}. {first}{more}", page);
    }
}
