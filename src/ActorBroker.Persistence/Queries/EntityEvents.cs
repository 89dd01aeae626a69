using ActorBroker.Persistence.Events;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Persistence.Queries;

/// <summary>Reads the stored events of one persistence id by the key index. A live query then follows the id's partition from the offset
/// at which the index ended, so it misses no event and gets none twice.</summary>
internal sealed class EntityEvents(EventLog log, string persistenceId, long from, long to, bool isLive) : IQueryReader<StoredEvent>
{
    private readonly byte[] _key = EventLog.KeyOf(persistenceId);
    private long _next = Math.Max(from, 1);
    private long _to = to;
    private Offset _offset = Offset.Zero;
    private TopicScan<StoredEvent>? _newer;

    public async Task<IReadOnlyList<StoredEvent>?> ReadAsync(CancellationToken cancellation)
    {
        if (_next > _to) return null;
        if (_newer is not null) return Take([.. (await _newer.ReadAsync(cancellation))!.Select(static each => each.Value)]);
        var (events, response) = await log.ReadAsync(persistenceId, _next, _offset, cancellation);
        if (!isLive) _to = Math.Min(_to, response.LastSequence);
        var taken = Take(events);
        _offset = response.NextOffset;
        if (_offset < response.EndOffset) return taken;
        _next = Math.Max(_next, response.LastSequence + 1); // The last events may be deleted.
        if (_next <= _to)
            _newer = new(log.Topic, new Dictionary<int, long> { [log.Topic.PartitionOf(_key)] = _offset.Value }, true, OfEntity);
        return taken;
    }

    public ValueTask DisposeAsync() => _newer?.DisposeAsync() ?? ValueTask.CompletedTask;

    private StoredEvent? OfEntity(in RecordView record) => record.Key.SequenceEqual(_key) ? StoredEvent.Read(record) : null;

    private List<StoredEvent> Take(List<StoredEvent> events)
    {
        var taken = events.FindAll(each => each.SequenceNr >= _next && each.SequenceNr <= _to);
        if (events.Count > 0) _next = Math.Max(_next, events[^1].SequenceNr + 1);
        return taken;
    }
}
