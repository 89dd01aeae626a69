using ActorBroker.Client.Shares;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A record of a <see cref="ShareConsumer{T}"/>, which the program must accept, release or reject. The consumer sends the answer
/// when it commits, receives or ends.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class SharedRecord<T>
{
    private readonly AcquiredRange _acquired;
    private readonly ISerializer<T> _serializer;

    internal SharedRecord(AcquiredRange acquired, ISerializer<T> serializer) => (_acquired, _serializer) = (acquired, serializer);

    /// <summary>The record is deserialized at the first access, so that a wrong value fails only its own record.</summary>
    /// <exception cref="InvalidDataException">The serializer refuses the value. The program can still reject the record.</exception>
    public Record<T> Record => field ??= Deserialize();

    /// <summary>The number of deliveries of the record to the group, including this one.</summary>
    public int DeliveryCount => _acquired.DeliveryCount;

    /// <summary>States that the record is processed.</summary>
    public void Accept() => Answer(AcknowledgeType.Accept);

    /// <summary>Returns the record to the group, which delivers it again until <c>share.delivery.count.limit</c>.</summary>
    public void Release() => Answer(AcknowledgeType.Release);

    /// <summary>States that no member can process the record. It goes to the group's dead-letter topic, if there is one.</summary>
    public void Reject() => Answer(AcknowledgeType.Reject);

    /// <summary>Lets the next commit restart the record's lock (KIP-1222). The record still needs an answer.</summary>
    public void Renew() => Answer(AcknowledgeType.Renew);

    private void Answer(AcknowledgeType answer) =>
        _acquired.Answer = _acquired.IsSettled
            ? throw new InvalidOperationException("The consumer has sent the answer for this record")
            : answer;

    private Record<T> Deserialize()
    {
        var record = _acquired.Record!;
        try
        {
            return new(
                record.Partition.Topic, record.Key, record.Value is { } bytes ? _serializer.Deserialize(bytes) : Serializers.Tombstone<T>())
            {
                Partition = record.Partition.Partition,
                Offset = record.Offset.Value,
                Timestamp = RecordView.TimeOf(record.TimestampMs),
                Headers = record.Headers,
            };
        }
        catch (Exception e) // The program's serializer may throw any type, and its exception does not name the record.
        {
            throw new InvalidDataException(
                $"The record of {record.Partition} at offset {record.Offset} can't be deserialized: {e.Message}", e);
        }
    }
}
