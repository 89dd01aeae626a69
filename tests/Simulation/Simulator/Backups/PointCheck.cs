using System.Globalization;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using static System.FormattableString;

namespace ActorBroker.Tests.Simulation.Simulator.Backups;

/// <summary>A partition of the backed-up cluster at the end of the run.</summary>
/// <param name="Start">The records below this offset may have been deleted.</param>
/// <param name="HasHoles">Compaction or a queue may have removed single records.</param>
internal sealed record FinalLog(TopicId Topic, CommittedLog Log, Offset Start, bool HasHoles);

/// <summary>Checks the contents of one recovery point. Each check returns what is wrong, or null.</summary>
internal sealed class PointCheck(SavedPoint point)
{
    /// <summary>Checks that the partitions of the point fit together.</summary>
    /// <param name="amqp">What the AMQP clients have seen so far. The check is stricter the sooner it follows the point.</param>
    public string? Inconsistency(AmqpHistory amqp)
    {
        var offsets = point.Offsets();
        var positions = point.Positions();
        return HalfTransfer(offsets) ?? OffsetAhead(offsets) ?? PositionAhead(positions) ?? NotForwarded(positions)
            ?? SkippedMessage(positions, amqp) ?? LostDelayedRecord();
    }

    /// <summary>Checks that the point is a prefix of the cluster's history.</summary>
    public string? Difference(Dictionary<TopicPartition, FinalLog> logs, Func<TopicPartition, Offset> deletedBefore, KeyValueTable table)
    {
        foreach (var partition in point.Partitions)
        {
            if (!logs.TryGetValue(partition, out var final) || final.Topic != point.Image.Topic(partition.Topic)!.Id) continue;
            var chain = point.ChainOf(partition);
            if (chain.Start > deletedBefore(partition)) return $"{partition} lacks the records before offset {chain.Start}";
            if (chain.End > Offset.Max(final.Log.End, final.Start)) return $"{partition} ends at {chain.End}, after its source";
            var saved = point.LogOf(partition);
            var start = Offset.Max(chain.Start, final.Start);
            var difference = final.HasHoles
                ? RecordDifference(partition, saved, final.Log, start)
                : BatchDifference(saved, final.Log, start);
            if (partition.Topic == KeyValueTable.Topic)
                difference ??= ClusterRun.Difference(Rows(table.At(chain.End)), Rows(saved.Table()));
            if (difference is not null) return $"{partition}, which ends at {chain.End}, differs from its source: {difference}";
        }
        return null;

        static List<string> Rows(SortedDictionary<string, string> rows) => [.. rows.Select(row => $"{row.Key}={row.Value}")];
    }

    /// <summary>A header includes the checksum of its records.</summary>
    private static string? BatchDifference(CommittedLog saved, CommittedLog source, Offset start)
    {
        var expected = BatchesOf(source).Where(header => header.BaseOffset < saved.End).ToList();
        var found = BatchesOf(saved).ToList();
        return PromotedLog.FirstDifference(expected, found);

        IEnumerable<RecordBatchHeader> BatchesOf(CommittedLog log) =>
            log.Stored.Select(batch => batch.Header).Where(header => header.RecordCount > 0 && header.LastOffset >= start);
    }

    /// <summary>Compaction never removes the last value of a key, so each such value that is old enough must be in the point.</summary>
    private string? RecordDifference(TopicPartition partition, CommittedLog saved, CommittedLog source, Offset start)
    {
        var entries = saved.Entries.Concat(saved.Undecided).ToDictionary(entry => entry.Offset);
        if (source.Entries.FirstOrDefault(entry => entries.GetValueOrDefault(entry.Offset, entry) != entry) is { } other)
            return $"expected {other}, but found {entries[other.Offset]}";
        if (point.Image.Queue(partition.Topic) is not null || partition.Topic == EventWriter.Topic) return null;
        return source.Entries.GroupBy(entry => entry.Key).Select(versions => versions.MaxBy(entry => entry.Offset.Value)!)
            .Where(entry => entry.Value is not null && entry.Offset >= start && entry.Offset < saved.End)
            .Where(entry => !entries.ContainsKey(entry.Offset))
            .Select(entry => $"the record at offset {entry.Offset} is missing").FirstOrDefault();
    }

    /// <summary>Each teller's offset is the number of its last transfer, so the accounts must have just the transfers up to it.</summary>
    private string? HalfTransfer(List<(string Group, TopicPartition Partition, Offset Offset)> offsets)
    {
        var expected =
            from stored in offsets
            where stored.Partition.Topic == Teller.Topic && stored.Group.StartsWith(Teller.Prefix, StringComparison.Ordinal)
            from number in Enumerable.Range(1, (int)stored.Offset.Value)
            from amount in (int[])[-5, 5]
            select Invariant($"{stored.Group} {number} {amount}");
        return ClusterRun.Difference([.. expected], point.ValuesOf(Teller.Topic)) is { } difference
            ? $"the accounts don't match the tellers' offsets: {difference}"
            : null;
    }

    /// <summary>The tellers and the administrator commit offsets that they haven't consumed, so their groups are left out.</summary>
    private string? OffsetAhead(List<(string Group, TopicPartition Partition, Offset Offset)> offsets) => (
        from stored in offsets
        where stored.Group == ClusterRun.MembersGroup || stored.Group.StartsWith(ClusterRun.Group, StringComparison.Ordinal)
        where stored.Offset > point.ChainOf(stored.Partition).End
        select $"group {stored.Group} is at offset {stored.Offset}, after the end of {stored.Partition}").FirstOrDefault();

    private string? PositionAhead(List<(OwnerKind Kind, TopicPartition Partition, PositionState State)> positions) => (
        from position in positions
        where position.State.Start > point.ChainOf(position.Partition).End
        select $"a {position.Kind} is at offset {position.State.Start}, after the end of {position.Partition}").FirstOrDefault();

    /// <summary>An exchange forwards records in the transaction that stores its position.</summary>
    private string? NotForwarded(List<(OwnerKind Kind, TopicPartition Partition, PositionState State)> positions)
    {
        List<string> expected =
        [
            .. from position in positions
               where position is { Kind: OwnerKind.Exchange, Partition.Topic: ClusterRun.ExchangeTopic }
               from entry in point.LogOf(position.Partition).Entries
               where entry.Offset < position.State.Start
               select entry.Value!,
        ];
        return (
            from topic in ClusterRun.BoundTopics
            let difference = ClusterRun.Difference(expected, point.ValuesOf(topic))
            where difference is not null
            select $"{topic} doesn't match the position of the exchange: {difference}").FirstOrDefault();
    }

    /// <summary>A producer numbers its values, so the predecessor of each waiting one must be waiting too, or have been released.</summary>
    private string? LostDelayedRecord()
    {
        var waiting = point.DelayedValues();
        var all = waiting.Concat(point.ValuesOf(ClusterRun.DelayedTopic)).ToHashSet();
        return (
            from value in waiting
            let prefix = value[..(value.LastIndexOf('-') + 1)]
            let number = int.Parse(value.AsSpan(prefix.Length), CultureInfo.InvariantCulture)
            where number > 0 && !all.Contains(Invariant($"{prefix}{number - 1}"))
            select $"the delayed record before {value} is missing").FirstOrDefault();
    }

    /// <summary>A queue's position may pass only settled messages, and rejected ones only if they have been dead-lettered.</summary>
    private string? SkippedMessage(List<(OwnerKind Kind, TopicPartition Partition, PositionState State)> positions, AmqpHistory amqp)
    {
        var deadLetters = point.ValuesOf(AmqpClient.Dead).ToHashSet();
        return (
            from position in positions
            let queue = position.Partition.Topic
            where position.Kind is OwnerKind.Queue && queue != AmqpClient.Expiring
            from entry in point.LogOf(position.Partition).Entries
            let body = entry.Value!
            where entry.Offset < position.State.Start
            let isDeadLetter = queue == AmqpClient.Work && AmqpClient.IsRejected(body)
            where !amqp.Settled.Contains((queue, body))
                || (isDeadLetter && !deadLetters.Contains(body) && !amqp.Settled.Contains((AmqpClient.Dead, body)))
            select $"the position of {queue} skips {body}").FirstOrDefault();
    }
}
