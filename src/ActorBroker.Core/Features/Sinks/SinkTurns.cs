namespace ActorBroker.Core.Sinks;

/// <summary>Lets only a few partitions of each sink have a batch in memory at a time. This limits the broker's memory and the requests to a
/// server, whatever the number of partitions. Each sink has its own turns, so a slow sink delays no other sink.</summary>
/// <typeparam name="T">Identifies a partition of a sink.</typeparam>
internal sealed class SinkTurns<T>
    where T : class
{
    public const int PerSink = 4;

    /// <summary>The partitions of each sink in the order of their requests. The first <see cref="PerSink"/> have their turn.</summary>
    private readonly Dictionary<string, List<T>> _queues = new(StringComparer.Ordinal);
    private readonly Dictionary<T, string> _sinks = [];

    /// <returns>True if the partition has its turn at once.</returns>
    public bool Ask(string sink, T partition)
    {
        _sinks.Add(partition, sink);
        if (!_queues.TryGetValue(sink, out var queue)) _queues.Add(sink, queue = []);
        queue.Add(partition);
        return queue.Count <= PerSink;
    }

    /// <summary>Ends the partition's turn or its wait, if it has one.</summary>
    /// <returns>The partition that gets the turn now, or null.</returns>
    public T? End(T partition)
    {
        if (!_sinks.Remove(partition, out var sink)) return null;
        var queue = _queues[sink];
        var index = queue.IndexOf(partition);
        queue.RemoveAt(index);
        if (queue.Count == 0) _queues.Remove(sink);
        return index < PerSink && queue.Count >= PerSink ? queue[PerSink - 1] : null;
    }
}
