using System.Buffers;
using System.Diagnostics;
using ActorBroker.Client.Producing;

namespace ActorBroker.Client;

/// <summary>Sends typed records. This class is thread-safe.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class Producer<T>
{
    private readonly RecordProducer _producer;
    private readonly IAsyncSerializer<T> _serializer;

    internal Producer(RecordProducer producer, IAsyncSerializer<T> serializer)
    {
        _producer = producer;
        _serializer = serializer;
    }

    /// <summary>Sends a record and waits for the acknowledgement required by <c>acks</c>.</summary>
    /// <param name="cancellation">Cancels the wait. The record may still be delivered.</param>
    /// <exception cref="KafkaException">The record is too large, the broker rejected it, or <c>max.block.ms</c> or
    /// <c>delivery.timeout.ms</c> has elapsed.</exception>
    /// <exception cref="ObjectDisposedException">The client was closed.</exception>
    /// <remarks>Exceptions from the serializer or partitioner propagate to the caller, and the record is not sent.</remarks>
    public async Task<Stored> SendAsync(Record<T> record, CancellationToken cancellation = default)
    {
        var delivery = await EnqueueAsync(record, cancellation).ConfigureAwait(false);
        return await delivery.StoredAsync().WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Adds a record to a batch without waiting for its delivery. The method waits while the topic's metadata is unavailable or
    /// <c>buffer.memory</c> is full, so that a fast application does not outrun the broker.
    /// </summary>
    /// <returns>A delivery that can be used to wait until the broker has stored the record.</returns>
    /// <exception cref="KafkaException">The record is too large, or <c>max.block.ms</c> has elapsed.</exception>
    /// <exception cref="ObjectDisposedException">The client was closed.</exception>
    public ValueTask<Delivery> EnqueueAsync(Record<T> record, CancellationToken cancellation = default) =>
        EnqueueAsync(_producer, _serializer, record, cancellation);

    internal static ValueTask<Delivery> EnqueueAsync(
        RecordProducer producer, IAsyncSerializer<T> serializer, Record<T> record, CancellationToken cancellation)
    {
        if (producer.Interceptors.OnSend(record) is not { } sent) return default;
        return ProducerTraces.Start(sent) is { } activity
            ? TracedAsync(producer, serializer, sent, activity, cancellation)
            : SendAsync(producer, serializer, sent, null, cancellation);
    }

    /// <summary>Waits until all previously enqueued records have been delivered or have failed.</summary>
    public Task FlushAsync(CancellationToken cancellation = default) => _producer.FlushAsync(cancellation);

    /// <inheritdoc cref="RecordProducer.ProblemOfAsync"/>
    internal Task<Exception?> ProblemOfAsync(Task result) => _producer.ProblemOfAsync(result);

    private static async ValueTask<Delivery> TracedAsync(
        RecordProducer producer, IAsyncSerializer<T> serializer, Record<T> record, Activity activity, CancellationToken cancellation)
    {
        try
        {
            var delivery = await SendAsync(producer, serializer, record, activity, cancellation).ConfigureAwait(false);
            _ = ProducerTraces.EndAsync(activity, delivery);
            return delivery;
        }
        catch (Exception e)
        {
            ProducerTraces.End(activity, e);
            throw;
        }
    }

    /// <summary>Serializes outside of the producer's lock, because a serializer may be slow or block. The producer copies the
    /// bytes.</summary>
    private static ValueTask<Delivery> SendAsync(
        RecordProducer producer, IAsyncSerializer<T> serializer, Record<T> record, Activity? activity, CancellationToken cancellation)
    {
        if (serializer is not ISerializer<T> plain || record.Timing is { IsDelayed: true })
            return producer.Prepared.SendAsync(record, serializer, activity, cancellation);
        var buffer = Scratch.Take();
        try
        {
            return producer.SendAsync(ProducerRecord.Of(record, plain, buffer, activity), cancellation);
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }
}

/// <summary>A per-thread buffer for the bytes of one record.</summary>
internal static class Scratch
{
    private const int KeptBytes = 1 << 20;

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _free;

    /// <summary>Returns the thread's buffer, or a new buffer if that is in use because a serializer itself sends a record.</summary>
    public static ArrayBufferWriter<byte> Take()
    {
        var buffer = _free ?? new(1024);
        _free = null;
        return buffer;
    }

    public static void Return(ArrayBufferWriter<byte> buffer)
    {
        if (buffer.Capacity > KeptBytes) return;
        buffer.ResetWrittenCount();
        _free = buffer;
    }
}
