using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>Sees all records of a producer before they are sent and after they are acknowledged: for filters, common headers, statistics.
/// Called by several threads. If a method throws, the producer logs the exception and sends the record unchanged.</summary>
public interface IProducerInterceptor
{
    /// <summary>Called before the serializer and the partitioner.</summary>
    /// <returns>The record to send, or null: it is not sent. <see cref="Stored.Partition"/> is then -1.</returns>
    Record<T>? OnSend<T>(Record<T> record) => record;

    /// <summary>The broker has a record, or the record has failed.</summary>
    /// <param name="offset">-1 with an error, or with <c>acks=0</c>.</param>
    void OnAcknowledged(TopicPartition partition, long offset, Exception? error)
    {
    }
}
