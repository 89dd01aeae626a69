using ActorBroker.Persistence.Events;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Queries;

/// <summary>Reads the events of all persistence ids, or those with a tag, in the order of each partition.</summary>
/// <remarks>The topic has deleted events until compaction removes them. So the reader asks the key index once for each id, and leaves out
/// the events that were deleted before the query began.</remarks>
/// <param name="from">For each partition, the first Kafka offset to read.</param>
/// <param name="tag">The tag, or null for all events.</param>
internal sealed class JournalEvents(EventLog log, SharedReads reads, IReadOnlyList<long> from, string? tag, bool isLive)
    : IQueryReader<(StoredEvent Event, Offset Offset)>
{
    private const int MaxKnownIds = 100_000;
    private const int IdsAtOnce = 256;

    private readonly Dictionary<string, long> _deletedTo = new(StringComparer.Ordinal);
    private readonly TopicScan _scan = new(reads, from, isLive);
    private readonly long[] _next = [.. from];

    public async Task<IReadOnlyList<(StoredEvent Event, Offset Offset)>?> ReadAsync(CancellationToken cancellation)
    {
        if (await _scan.ReadAsync(cancellation) is not { } scanned) return null;
        var selected = scanned.Where(each => each.Event is { } stored && (tag is null || stored.Tags.Contains(tag))).ToList();
        await FindDeletionsAsync(selected, cancellation);
        var results = new List<(StoredEvent, Offset)>(selected.Count);
        foreach (var (partition, offset, id, stored) in selected)
        {
            _next[partition] = offset + 1;
            if (stored?.SequenceNr > _deletedTo.GetValueOrDefault(id))
                results.Add((stored, _next.Length == 1 ? new Sequence(_next[0]) : new PartitionOffsets(_next)));
        }
        return results;
    }

    public void Dispose() => _scan.Dispose();

    private async Task FindDeletionsAsync(List<JournalRecord> records, CancellationToken cancellation)
    {
        if (_deletedTo.Count > MaxKnownIds) _deletedTo.Clear();
        var unknown = records.Where(each => _scan.IsOld(each) && !_deletedTo.ContainsKey(each.PersistenceId))
            .Select(static each => each.Event).OfType<StoredEvent>();
        foreach (var firsts in unknown.DistinctBy(static each => each.PersistenceId).Chunk(IdsAtOnce))
        {
            var numbers = await Task.WhenAll(firsts.Select(first => log.NumbersAsync(first.PersistenceId, first.SequenceNr, cancellation)));
            for (var i = 0; i < firsts.Length; i++) _deletedTo[firsts[i].PersistenceId] = numbers[i].DeletedTo;
        }
    }
}
