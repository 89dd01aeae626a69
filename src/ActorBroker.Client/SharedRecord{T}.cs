using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>A record of a share group, which the program must accept, release or reject. A <see cref="ShareConsumer{T}"/> sends the answer
/// when it commits, receives or ends. <see cref="Topics.ShareSource"/> sends it with its next request.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class SharedRecord<T>
{
    private readonly AcquiredRange _acquired;
    private readonly ShareFlow? _flow;
    private readonly Record<T>? _record;
    private readonly Exception? _unreadable;

    private SharedRecord(AcquiredRange acquired, ShareFlow? flow, Record<T>? record, Exception? unreadable) =>
        (_acquired, _flow, _record, _unreadable) = (acquired, flow, record, unreadable);

    /// <summary>The deserialized record. An invalid value fails only this record, when the program reads this property.</summary>
    /// <exception cref="InvalidDataException">The serializer refuses the value. The program can still reject the record.</exception>
    public Record<T> Record => _record ?? throw new InvalidDataException(
        $"The record of {_acquired.Record!.Partition} at offset {_acquired.First} can't be deserialized: {_unreadable!.Message}",
        _unreadable);

    /// <summary>The number of deliveries of the record to the group, including this one.</summary>
    public int DeliveryCount => _acquired.DeliveryCount;

    /// <summary>Marks the record as processed.</summary>
    public void Accept() => Answer(AcknowledgeType.Accept);

    /// <summary>Returns the record to the group, which delivers it again until <c>share.delivery.count.limit</c>.</summary>
    public void Release() => Answer(AcknowledgeType.Release);

    /// <summary>Marks the record as impossible to process. It goes to the group's dead-letter topic, if there is one.</summary>
    public void Reject() => Answer(AcknowledgeType.Reject);

    /// <summary>Lets the next commit restart the record's lock (KIP-1222). The record still needs an answer. A stream renews locks
    /// itself.</summary>
    public void Renew() => Answer(AcknowledgeType.Renew);

    /// <param name="flow">The flow that gets the answer. With null, the answer is stored in the acquired range for the reader.</param>
    internal static async ValueTask<SharedRecord<T>> OfAsync(
        AcquiredRange acquired, ShareFlow? flow, IAsyncSerializer<T> serializer, CancellationToken cancellation)
    {
        try
        {
            var record = await Serializers.ReadAsync(acquired.Record!.ToRecord(), serializer, cancellation).ConfigureAwait(false);
            return new(acquired, flow, record, null);
        }
        catch (Exception e) // The program's serializer may throw any type, and its exception does not name the record.
        {
            return new(acquired, flow, null, e);
        }
    }

    private void Answer(AcknowledgeType answer)
    {
        if (_flow is not null) _flow.Answer(_acquired, answer);
        else if (_acquired.IsSettled) throw new InvalidOperationException("The consumer has sent the answer for this record");
        else _acquired.Answer = answer;
    }
}
