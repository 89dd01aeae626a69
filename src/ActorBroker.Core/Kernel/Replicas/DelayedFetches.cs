using ActorBroker.Protocol;

namespace ActorBroker.Core.Replicas;

/// <summary>Fetches waiting for more records. There is at most one per connection reading this partition, so the set is small.</summary>
internal sealed class DelayedFetches
{
    private readonly record struct Delayed(Ticket Fetch, bool ToLogEnd);

    private readonly List<Delayed> _delayed = [];

    public void Add(Ticket fetch, bool toLogEnd) => _delayed.Add(new(fetch, toLogEnd));

    public void Remove(Ticket fetch)
    {
        for (var i = 0; i < _delayed.Count; i++)
        {
            if (_delayed[i].Fetch != fetch) continue;
            _delayed[i] = _delayed[^1];
            _delayed.RemoveAt(_delayed.Count - 1);
            return;
        }
    }

    /// <summary>Reports newly readable bytes, either to the fetches that read to the log end, or to the other fetches.</summary>
    public void Progress(bool toLogEnd, long bytes, Queue<ReplicaEffect> effects)
    {
        for (var i = 0; i < _delayed.Count; i++)
            if (_delayed[i].ToLogEnd == toLogEnd)
                effects.Enqueue(new(ReplicaEffectKind.FetchProgress, _delayed[i].Fetch, ErrorCode.None, bytes));
    }

    /// <summary>Makes all fetches read again, and ends their wait.</summary>
    public void ReadAgain(Queue<ReplicaEffect> effects)
    {
        foreach (var delayed in _delayed) effects.Enqueue(new(ReplicaEffectKind.FetchAgain, delayed.Fetch, ErrorCode.None, 0));
        _delayed.Clear();
    }
}
