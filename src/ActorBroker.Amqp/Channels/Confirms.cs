using ActorBroker.Amqp.Wire;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Channels;

/// <summary>Numbers the publishes of a channel, and answers each exactly once, with few frames. A message for a slow queue does not delay
/// the confirms of later messages.</summary>
internal sealed class Confirms
{
    private readonly HashSet<long> _pending = [];
    private readonly List<(long Tag, bool IsStored)> _ended = [];
    private long _next = 1;

    /// <summary>No publish below this tag is pending.</summary>
    private long _oldest = 1;

    public long Begin()
    {
        _pending.Add(_next);
        return _next++;
    }

    public void End(long tag, bool isStored)
    {
        _pending.Remove(tag);
        _ended.Add((tag, isStored));
    }

    /// <summary>The ack with <c>multiple</c> comes last, because it would also cover the refused messages.</summary>
    public void Flush(Action<Method> send)
    {
        while (_oldest < _next && !_pending.Contains(_oldest)) _oldest++;
        var highest = 0L;
        var count = 0;
        foreach (var (tag, isStored) in _ended)
        {
            if (!isStored) send(new BasicNack(tag));
            else if (tag > _oldest) send(new BasicAck(tag));
            else
            {
                highest = Math.Max(highest, tag);
                count = count + 1;
            }
        }

        if (count > 0) send(new BasicAck(highest, Multiple: count > 1));
        _ended.Clear();
    }
}
