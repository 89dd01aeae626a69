using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Moves the messages that are ready at the start to another queue. They keep their properties, exchange and routing key, and
/// their time to live starts again.</summary>
/// <remarks>A failover of the source delivers messages again whose acknowledgements were not stored. They are moved twice but counted
/// once, so the move still reaches the last message.</remarks>
/// <param name="target">The target's name in the cluster.</param>
internal sealed class QueueMove(string target, long maxMessages) : IQueueScan
{
    /// <summary>Limits the memory of one request.</summary>
    private const int MaxOffsets = 100_000;

    /// <summary>The offsets of the messages that were taken.</summary>
    private readonly HashSet<Offset> _taken = [];

    /// <summary>The copies that the target has rejected, or has not confirmed in time.</summary>
    private long _failed;

    /// <summary>The ready messages at the start, or null before the queue's first response.</summary>
    public long? Ready { get; private set; }

    /// <summary>The messages that the target has stored. It is final when all copies have a result.</summary>
    public long Moved => Math.Max(_taken.Count - _failed, 0);

    /// <summary>The first failure, which ends the move. Null if there was none.</summary>
    public string? Failure { get; private set; }

    public bool WantsMore => Failure is null && _taken.Count < Math.Min(Math.Min(maxMessages, MaxOffsets), Ready ?? long.MaxValue);

    public void Counted(long messages) => Ready ??= messages;

    public (string Target, RecordCopy Record)? Examine(Delivered message, RecordCopy record, long nowMs)
    {
        if (Failure is not null) return null;
        _taken.Add(message.Offset);
        var view = record.View;
        var key = view.HasKey ? OptionalBytes.FromSpan(view.Key) : OptionalBytes.Null;
        var value = view.HasValue ? OptionalBytes.FromSpan(view.Value) : OptionalBytes.Null;
        return (target, RecordCopy.Of(message.Offset, nowMs, key, value, view.Headers.ToArray()));
    }

    void IQueueScan.Published(string target, string? failure)
    {
        if (failure is null) return;
        _failed++;
        Failure ??= failure;
    }
}
