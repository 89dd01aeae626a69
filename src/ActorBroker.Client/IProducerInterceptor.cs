using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>
/// Intercepts a producer's records before they are sent and after they are acknowledged, for example to filter them, add headers or collect
/// statistics. Implementations must be thread-safe. Exceptions are logged and otherwise ignored.
/// </summary>
public interface IProducerInterceptor
{
    /// <summary>Called before the serializer and the partitioner.</summary>
    /// <returns>The record to send, or null to drop it. <see cref="Stored.Partition"/> is then -1.</returns>
    Record<T>? OnSend<T>(Record<T> record) => record;

    /// <summary>Called when the broker has stored a record, or the record has failed.</summary>
    /// <param name="offset">The offset of the record, or -1 after an error or with <c>acks=0</c>.</param>
    void OnAcknowledged(TopicPartition partition, long offset, Exception? error)
    {
    }
}
