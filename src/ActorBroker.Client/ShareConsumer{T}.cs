using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;

namespace ActorBroker.Client;

/// <summary>Gets records as a member of a share group (KIP-932). Each record goes to one member at a time, until a member accepts or
/// rejects it. One caller at a time may use the consumer, but any thread may answer a record.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class ShareConsumer<T> : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly ShareReader _reader;
    private readonly IAsyncSerializer<T> _serializer;

    /// <param name="client">The consumer's own connections, which it disposes. They are not shared, because fetches wait for
    /// records.</param>
    internal ShareConsumer(
        KafkaClient client, ConsumerOptions options, IReadOnlyCollection<string> topics, IAsyncSerializer<T> serializer) =>
        (_client, _reader, _serializer) = (client, new(client, options, topics), serializer);

    /// <summary>Sends the answers for the last records, and waits for at least one further record. If a broker refuses an answer, the
    /// consumer logs a warning and the group delivers the record again.</summary>
    /// <param name="maxRecords">The maximum number of records. The program must answer them within the group's
    /// <c>share.record.lock.duration.ms</c>. Kafka 4.1 may return more, up to the end of a batch.</param>
    /// <exception cref="InvalidOperationException">One of the last records has no answer.</exception>
    /// <exception cref="KafkaException">A broker returned an error that can't be retried.</exception>
    public async Task<IReadOnlyList<SharedRecord<T>>> ReceiveAsync(int maxRecords = 100, CancellationToken cancellation = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(maxRecords);
        var acquired = await _reader.ReceiveAsync(maxRecords, cancellation).ConfigureAwait(false);
        var records = new List<SharedRecord<T>>(acquired.Count);
        foreach (var range in acquired)
            records.Add(await SharedRecord<T>.OfAsync(range, flow: null, _serializer, cancellation).ConfigureAwait(false));
        if (_serializer is ISerializer<T> || !cancellation.IsCancellationRequested) return records;
        // The cancellation may have interrupted the serializer, so the records may be valid.
        foreach (var record in records) record.Release();
        throw new OperationCanceledException(cancellation);
    }

    /// <summary>Sends the answers that were given so far, and returns when the broker has stored them.</summary>
    /// <exception cref="KafkaException">The broker has refused an answer, for example because the record's lock has expired.</exception>
    /// <exception cref="IOException">The connection broke, so the group may deliver the records again.</exception>
    public Task CommitAsync(CancellationToken cancellation = default) => _reader.AcknowledgeAsync(cancellation);

    /// <summary>Sends the last answers and leaves the group. Unanswered records go to other members.</summary>
    public async ValueTask DisposeAsync()
    {
        await _reader.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
    }
}
