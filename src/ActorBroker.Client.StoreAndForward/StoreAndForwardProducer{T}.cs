using ActorBroker.Client.Producing;

namespace ActorBroker.Client;

/// <summary>Stores records on local disk for forwarding to the brokers. This class is thread-safe.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class StoreAndForwardProducer<T>
{
    private readonly LocalStore _store;
    private readonly IAsyncSerializer<T> _serializer;

    internal StoreAndForwardProducer(LocalStore store, IAsyncSerializer<T> serializer)
    {
        _store = store;
        _serializer = serializer;
    }

    /// <summary>Stores a record and waits until it is on local disk. No broker connection is required.</summary>
    /// <remarks>
    /// Records stay in order if you await each call. Concurrent sends share a single disk flush. Interceptors see a record before it is
    /// stored, but not when the broker acknowledges it, because that may happen after the application restarts.
    /// </remarks>
    /// <param name="cancellation">Cancels the wait while the store is full.</param>
    /// <exception cref="TimeoutException">The store was full for <c>max.block.ms</c>.</exception>
    /// <exception cref="IOException">The disk is full or has failed.</exception>
    /// <exception cref="KafkaException">The topic name is invalid, or the record is too large for the store.</exception>
    /// <exception cref="ObjectDisposedException">The client was closed.</exception>
    public Task SendAsync(Record<T> record, CancellationToken cancellation = default)
    {
        if (_store.Interceptors.OnSend(record) is not { } stored) return Task.CompletedTask;
        if (_serializer is not ISerializer<T> plain) return SerializeAndStoreAsync(stored, cancellation);
        var buffer = Scratch.Take();
        try
        {
            return _store.StoreAsync(ProducerRecord.Of(stored, plain, buffer, activity: null), cancellation);
        }
        finally
        {
            Scratch.Return(buffer);
        }
    }

    private async Task SerializeAndStoreAsync(Record<T> record, CancellationToken cancellation)
    {
        var serialized = await ProducerRecord.OfAsync(record, _serializer, activity: null, cancellation).ConfigureAwait(false);
        await _store.StoreAsync(serialized, cancellation).ConfigureAwait(false);
    }
}
