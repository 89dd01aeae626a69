using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Support.Checker;

/// <summary>Compares one replica's log with the sent and the acknowledged records.</summary>
internal static class LogChecker
{
    /// <param name="produced">In the order of sending.</param>
    /// <param name="sent">The index of each value in <paramref name="produced"/>.</param>
    public static IEnumerable<Anomaly> Check(
        ReplicaLog log, ImmutableArray<ProduceAttempt> produced, Dictionary<string, int> sent) =>
        Shape(log).Concat(Content(log, produced, sent)).Concat(Acknowledged(log, produced));

    private static IEnumerable<Anomaly> Shape(ReplicaLog log)
    {
        var next = log.Start;
        var epoch = Epoch.None;
        foreach (var record in log.Records)
        {
            if (record.Offset != next) yield return new NotDense(log.Broker, log.Partition, next, record.Offset);
            if (record.Epoch < epoch) yield return new EpochWentBack(log.Broker, log.Partition, record.Offset);
            next = record.Offset + 1;
            epoch = record.Epoch;
        }
    }

    /// <summary>
    /// Finds duplicates and records in the wrong order of their key. Records without an acknowledgement may be missing.
    /// </summary>
    private static IEnumerable<Anomaly> Content(
        ReplicaLog log, ImmutableArray<ProduceAttempt> produced, Dictionary<string, int> sent)
    {
        var seen = new Dictionary<string, Offset>();
        var lastOfKey = new Dictionary<string, int>();
        foreach (var record in log.Records)
        {
            if (record.IsControl) continue;
            if (record.Value is null || !sent.TryGetValue(record.Value, out var place) || produced[place].Key != record.Key)
            {
                yield return new NeverSent(log.Broker, log.Partition, record.Offset, record.Value);
                continue;
            }
            var attempt = produced[place];
            if (!seen.TryAdd(attempt.Value, record.Offset))
            {
                if (attempt.IsIdempotent)
                    yield return new Duplicate(log.Broker, log.Partition, attempt.Value, seen[attempt.Value], record.Offset);
                continue;
            }
            // Without idempotence a retry may change the order, so only records of idempotent producers are compared.
            if (!attempt.IsIdempotent) continue;
            if (lastOfKey.TryGetValue(attempt.Key, out var last) && last > place)
                yield return new OrderBroken(log.Broker, log.Partition, attempt.Key, attempt.Value, produced[last].Value);
            lastOfKey[attempt.Key] = Math.Max(last, place);
        }
    }

    private static IEnumerable<Anomaly> Acknowledged(ReplicaLog log, ImmutableArray<ProduceAttempt> produced)
    {
        var offsets = log.Records.Where(r => r.Value is not null).ToLookup(record => record.Value!, record => record.Offset);
        foreach (var attempt in produced)
        {
            if (attempt.Acknowledged is not { } ack || ack.Partition != log.Partition) continue;
            // Without an offset the record may have been deleted.
            if (ack.Offset.IsNone ? log.Start > Offset.Zero : ack.Offset < log.Start) continue;
            var found = offsets[attempt.Value];
            if (!found.Any() || (!ack.Offset.IsNone && !found.Contains(ack.Offset)))
                yield return new AcknowledgedMissing(log.Broker, log.Partition, ack.Offset, attempt.Value);
        }
    }
}
