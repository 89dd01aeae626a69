using System.Collections.Immutable;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>
/// Finds all anomalies of a history. Pure.
/// </summary>
internal static class HistoryChecker
{
    /// <exception cref="ArgumentException">Two records have the same value, so they can't be distinguished.</exception>
    public static ImmutableArray<Anomaly> Check(History history)
    {
        var sent = new Dictionary<string, int>(history.Produced.Length);
        for (var i = 0; i < history.Produced.Length; i++)
            if (!sent.TryAdd(history.Produced[i].Value, i))
                throw new ArgumentException($"'{history.Produced[i].Value}' was sent twice.", nameof(history));
        return
        [
            .. history.Logs.SelectMany(log => LogChecker.Check(log, history.Produced, sent)),
            .. history.Logs.GroupBy(log => log.Partition).SelectMany(logs => Replicas([.. logs])),
            .. ConsumedChecker.Check(history),
            .. CommitChecker.Check(history.Commits),
            .. AssignmentChecker.Check(history.Planned, history.Received),
            .. AssignmentChecker.Owners(history.Owned),
            .. ShareChecker.Check(history),
            .. LeadershipChecker.Leaders(history.Leaders),
            .. LeadershipChecker.Ends(history.Ends),
            .. history.InSync.SelectMany(p => p.Replicas.Except(p.InSync).Select(id => new NotInSync(p.Partition, id))),
        ];
    }

    /// <summary>
    /// Compares each replica with the longest one, up to the highest high watermark. Reports one anomaly for each replica that
    /// differs.
    /// </summary>
    private static IEnumerable<Anomaly> Replicas(ImmutableArray<ReplicaLog> logs)
    {
        var highWatermark = logs.Max(log => log.HighWatermark);
        var reference = logs.MaxBy(log => log.End)!;
        foreach (var log in logs)
        {
            if (log.End < highWatermark) yield return new EndsTooEarly(log.Broker, log.Partition, log.End, highWatermark);
            if (log.Broker == reference.Broker) continue;
            var byOffset = log.Records.ToLookup(record => record.Offset);
            foreach (var record in reference.Records.TakeWhile(record => record.Offset < highWatermark))
            {
                if (byOffset[record.Offset].All(other => other == record)) continue;
                yield return new Diverged(log.Partition, record.Offset, reference.Broker, log.Broker);
                break;
            }
        }
    }
}
