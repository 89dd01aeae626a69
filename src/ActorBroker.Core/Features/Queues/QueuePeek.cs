using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Collects the first messages of a queue, within limits for their number and size.</summary>
/// <param name="settlement">What happens to the messages afterwards.</param>
internal sealed class QueuePeek(long maxMessages, Settlement settlement) : IQueueScan
{
    /// <summary>The scan ends with the message that exceeds this size.</summary>
    private const int MaxBytes = 8 << 20;

    private long _bytes;

    /// <summary>The ready messages at the start, or null before the queue's first response.</summary>
    public long? Ready { get; private set; }

    public List<(Delivered Message, RecordCopy Record)> Messages { get; } = [];

    public Settlement Settlement => settlement;

    public bool SkipsDeliveryCount => settlement is Settlement.Unsent;

    public bool WantsMore =>
        _bytes < MaxBytes && Messages.Count < Math.Min(Math.Min(maxMessages, QueueRedrive.MaxHeld), Ready ?? long.MaxValue);

    public void Counted(long messages) => Ready ??= messages;

    public (string Target, RecordCopy Record)? Examine(Delivered message, RecordCopy record, long nowMs)
    {
        Messages.Add((message, record));
        _bytes += record.MaxBytes;
        return null;
    }

    public void Published(string target, string? failure) => throw new InvalidOperationException("A peek can't publish messages.");
}
