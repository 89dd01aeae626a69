using ActorBroker.Protocol;

namespace ActorBroker.TestKit;

/// <summary>The failures that a test has requested, oldest first. The class is thread-safe.</summary>
internal sealed class ProduceFailures
{
    private readonly List<(string Topic, ErrorCode Error, int Count)> _ordered = [];

    public void Add(string topic, ErrorCode error, int count)
    {
        lock (_ordered) _ordered.Add((topic, error, count));
    }

    /// <returns>The error for a batch that arrives now, or None if the broker must treat the batch as usual.</returns>
    public ErrorCode Take(string topic)
    {
        lock (_ordered)
        {
            var index = _ordered.FindIndex(each => each.Topic == topic);
            if (index < 0) return ErrorCode.None;
            var (_, error, count) = _ordered[index];
            if (count == 1) _ordered.RemoveAt(index);
            else _ordered[index] = (topic, error, count - 1);
            return error;
        }
    }
}
