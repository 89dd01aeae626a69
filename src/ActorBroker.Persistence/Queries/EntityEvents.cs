using ActorBroker.Persistence.Events;
using ActorBroker.Protocol;

namespace ActorBroker.Persistence.Queries;

/// <summary>Reads the stored events of one persistence id by the key index. A live query then follows a shared reader from the offset at
/// which the index ended, so it misses no event and gets none twice. If it falls behind that reader, it returns to the index.</summary>
internal sealed class EntityEvents(EventLog log, SharedReads reads, string persistenceId, long from, long to, bool isLive)
    : IQueryReader<StoredEvent>
{
    private readonly int _partition = log.Topic.PartitionOf(EventLog.KeyOf(persistenceId));
    private long _next = Math.Max(from, 1);
    private long _to = to;

    /// <summary>The offset at which the next read of the index starts.</summary>
    private Offset _offset = Offset.Zero;

    /// <summary>The position in the shared reads, or null while the query reads the index.</summary>
    private ReadCursor? _cursor;

    /// <summary>No reader had the position at the last attempt. The first miss only costs a read of the index, which usually ends where a
    /// reader is. After a second one the query may open a reader.</summary>
    private bool _hasMissed;

    /// <summary>The offset from which the query last tried to catch up with a shared reader. If the index doesn't advance past it, the
    /// query opens its own reader instead of polling the index.</summary>
    private Offset _catchUpFrom = Offset.None;

    public async Task<IReadOnlyList<StoredEvent>?> ReadAsync(CancellationToken cancellation)
    {
        if (_next > _to) return null;
        if (_cursor is not null)
        {
            var open = !_hasMissed ? OpenReader.Never : _offset == _catchUpFrom ? OpenReader.Always : OpenReader.UnlessBehind;
            var records = await reads.ReadAsync(_cursor, open, cancellation);
            _hasMissed = records is null;
            if (records is not null) return Take([.. records.Select(static record => record.Event).OfType<StoredEvent>()]);
            _offset = new(_cursor.Next[_partition]);
            _cursor = null;
            if (open is OpenReader.UnlessBehind) _catchUpFrom = _offset;
        }
        return await ReadIndexAsync(cancellation);
    }

    public void Dispose()
    {
        if (_cursor is not null) reads.Release(_cursor);
    }

    private async Task<List<StoredEvent>> ReadIndexAsync(CancellationToken cancellation)
    {
        var (events, response) = await log.ReadAsync(persistenceId, _next, _offset, cancellation);
        // The topic may have been re-created while the query was behind.
        if (_hasMissed && response.LastSequence >= _next) await log.Topic.RequireSameTopicAsync(cancellation);
        if (!isLive) _to = Math.Min(_to, response.LastSequence);
        var taken = Take(events);
        _offset = response.NextOffset;
        if (_offset < response.EndOffset) return taken;
        _next = Math.Max(_next, response.LastSequence + 1); // The last events may be deleted.
        var offsets = Enumerable.Repeat(ReadCursor.NotRead, log.Topic.Options.Partitions).ToArray();
        offsets[_partition] = _offset.Value;
        _cursor = new(offsets, persistenceId);
        return taken;
    }

    private List<StoredEvent> Take(List<StoredEvent> events)
    {
        var taken = events.FindAll(each => each.SequenceNr >= _next && each.SequenceNr <= _to);
        if (events.Count > 0) _next = Math.Max(_next, events[^1].SequenceNr + 1);
        return taken;
    }
}
