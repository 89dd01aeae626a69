using System.Collections;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Client;
using ActorBroker.Streams.Running;
using ActorBroker.Streams.Serialization;

namespace ActorBroker.Streams;

/// <summary>Opens tables.</summary>
public static class Tables
{
    /// <summary>Opens a compacted topic as a table and waits until it is fully loaded. Dispose it before the client.</summary>
    /// <param name="topic">The topic. If it is missing, this method creates it with <c>cleanup.policy=compact</c>.</param>
    /// <param name="serializer">The value serializer, or null to use <see cref="Serializers.Default"/>.</param>
    /// <exception cref="TopologyException">The topic is not compacted.</exception>
    /// <exception cref="TimeoutException">The table has made no progress for <c>default.api.timeout.ms</c>.</exception>
    public static async Task<Table<T>> OpenTableAsync<T>(
        this ActorBrokerClient client, string topic, IAsyncSerializer<T>? serializer = null, CancellationToken cancellation = default)
    {
        var codec = new ValueCodec<T>(serializer, topic);
        var reader = await TableReader<T>.OpenAsync(client.Options, topic, codec, cancellation).ConfigureAwait(false);
        return new(topic, reader, client.CreateProducer(serializer), client.CreateProducer<byte[]>());
    }
}

/// <summary>
/// An in-memory dictionary that tracks the committed records in all partitions of a compacted topic. This class is thread-safe, but callers
/// must not modify the values it returns.
/// </summary>
/// <remarks>Reading a key whose latest value can't be deserialized throws a <see cref="DeserializationException"/>. If a key
/// has records in several partitions, the newest timestamp wins; reading a key for which that is ambiguous throws a
/// <see cref="TopologyException"/>. While no broker responds, the table keeps its last values.</remarks>
[SuppressMessage("Naming", "CA1710", Justification = "Table is the name in Kafka Streams and Pulsar.")]
public sealed class Table<T> : IReadOnlyDictionary<RecordKey, T>, IAsyncDisposable
{
    private readonly TableReader<T> _reader;
    private readonly Producer<T> _values;

    /// <summary>A value type has no null for a tombstone.</summary>
    private readonly Producer<byte[]> _tombstones;

    internal Table(string topic, TableReader<T> reader, Producer<T> values, Producer<byte[]> tombstones)
    {
        Topic = topic;
        _reader = reader;
        _values = values;
        _tombstones = tombstones;
    }

    public string Topic { get; }

    public int Count => _reader.Rows.Current.Count;

    public IEnumerable<RecordKey> Keys => _reader.Rows.Current.Select(row => row.Key);

    public IEnumerable<T> Values => _reader.Rows.Current.Select(row => row.Value.Value);

    public T this[RecordKey key] => _reader.Rows.Current[key].Value;

    public bool ContainsKey(RecordKey key) => _reader.Rows.Current.ContainsKey(key);

    public bool TryGetValue(RecordKey key, [MaybeNullWhen(false)] out T value)
    {
        var isFound = _reader.Rows.Current.TryGetValue(key, out var row);
        value = isFound ? row.Value : default;
        return isFound;
    }

    /// <summary>Writes a value and waits until this table reflects it or a later value.</summary>
    /// <inheritdoc cref="WaitForAsync"/>
    public Task SetAsync(RecordKey key, T value, CancellationToken cancellation = default) =>
        WriteAsync(_values, key, value ?? throw new ArgumentNullException(nameof(value)), cancellation);

    /// <summary>Writes a tombstone and waits until this table has read it.</summary>
    /// <inheritdoc cref="WaitForAsync"/>
    public Task RemoveAsync(RecordKey key, CancellationToken cancellation = default) => WriteAsync(_tombstones, key, null, cancellation);

    /// <summary>Waits until this table has read the specified record, which can come from any producer.</summary>
    /// <exception cref="TimeoutException">The table has made no progress for <c>default.api.timeout.ms</c>.</exception>
    /// <exception cref="ArgumentException">The record belongs to a different topic, or has no offset because of <c>acks=0</c>.</exception>
    public Task WaitForAsync(Stored write, CancellationToken cancellation = default) => write.Topic == Topic && write.Offset >= 0
        ? _reader.WaitAsync(new() { [new(Topic, write.Partition)] = new(write.Offset + 1) }, cancellation)
        : throw new ArgumentException(
            $"The record must have been written to topic '{Topic}' and have an offset, which acks=0 does not return.", nameof(write));

    /// <summary>
    /// Waits until this table has read everything written before the call, including waiting for open transactions to complete.
    /// </summary>
    /// <exception cref="TimeoutException">The table has made no progress for <c>default.api.timeout.ms</c>.</exception>
    public Task CatchUpAsync(CancellationToken cancellation = default) => _reader.CatchUpAsync(cancellation);

    public IEnumerator<KeyValuePair<RecordKey, T>> GetEnumerator() =>
        _reader.Rows.Current.Select(row => KeyValuePair.Create(row.Key, row.Value.Value)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Stops following the topic. Afterwards the table can't be read.</summary>
    public ValueTask DisposeAsync() => _reader.DisposeAsync();

    private async Task WriteAsync<TValue>(Producer<TValue> producer, RecordKey key, TValue? value, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(key);
        var record = new Record<TValue>(Topic, key, value);
        var stored = await producer.SendAsync(record, cancellation).ConfigureAwait(false);
        await WaitForAsync(stored, cancellation).ConfigureAwait(false);
        // An old value in another partition might have a later timestamp, or outlive the tombstone.
        foreach (var partition in _reader.Rows.ScatteredIn(key).Where(partition => partition != stored.Partition))
        {
            var copy = await producer.SendAsync(record with { Partition = partition }, cancellation).ConfigureAwait(false);
            await WaitForAsync(copy, cancellation).ConfigureAwait(false);
        }
    }
}
