using System.Text;
using ActorBroker.Persistence.Events;
using ActorBroker.Protocol.Records;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Queries;

/// <summary>Reads the events of all persistence ids, or those with a tag, in the order of each partition.</summary>
/// <remarks>The topic has deleted events until compaction removes them. So the reader asks the key index once for each id, and leaves out
/// the events that were deleted before the query began.</remarks>
internal sealed class JournalEvents : IQueryReader<(StoredEvent Event, Offset Offset)>
{
    private const int MaxKnownIds = 100_000;
    private const int IdsAtOnce = 256;

    private readonly Dictionary<string, long> _deletedTo = new(StringComparer.Ordinal);
    private readonly EventLog _log;
    private readonly TopicScan<StoredEvent> _scan;
    private readonly long[] _next;

    /// <param name="next">For each partition, the first Kafka offset to read.</param>
    /// <param name="tag">The tag, or null for all events.</param>
    public JournalEvents(EventLog log, IReadOnlyList<long> next, string? tag, bool isLive)
    {
        (_log, _next) = (log, [.. next]);
        var wanted = tag is null ? null : Encoding.UTF8.GetBytes(tag);
        _scan = new(
            log.Topic, Enumerable.Range(0, next.Count).ToDictionary(partition => partition, partition => next[partition]), isLive,
            (in RecordView record) => wanted is null || StoredEvent.HasTag(record, wanted) ? StoredEvent.Read(record) : null);
    }

    public async Task<IReadOnlyList<(StoredEvent Event, Offset Offset)>?> ReadAsync(CancellationToken cancellation)
    {
        if (await _scan.ReadAsync(cancellation) is not { } scanned) return null;
        if (_deletedTo.Count > MaxKnownIds) _deletedTo.Clear();
        var unknown = scanned.Where(each => each.IsOld && !_deletedTo.ContainsKey(each.Value.PersistenceId)).Select(each => each.Value);
        foreach (var firsts in unknown.DistinctBy(static each => each.PersistenceId).Chunk(IdsAtOnce))
        {
            var numbers =
                await Task.WhenAll(firsts.Select(first => _log.NumbersAsync(first.PersistenceId, first.SequenceNr, cancellation)));
            for (var i = 0; i < firsts.Length; i++) _deletedTo[firsts[i].PersistenceId] = numbers[i].DeletedTo;
        }
        var results = new List<(StoredEvent, Offset)>(scanned.Count);
        foreach (var (partition, offset, _, stored) in scanned)
        {
            _next[partition] = offset.Value + 1;
            if (stored.SequenceNr > _deletedTo.GetValueOrDefault(stored.PersistenceId))
                results.Add((stored, _next.Length == 1 ? new Sequence(_next[0]) : new PartitionOffsets(_next)));
        }
        return results;
    }

    public ValueTask DisposeAsync() => _scan.DisposeAsync();
}
