using System.Buffers;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>
/// Converts record values to and from bytes. The serializer has access to the topic and headers, and can do asynchronous work such as
/// querying a schema registry. Implementations must be thread-safe. They are never called for tombstones.
/// </summary>
/// <remarks>If you need only the value, implement <see cref="ISerializer{T}"/>, which is faster.</remarks>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IAsyncSerializer<T>
{
    /// <remarks>
    /// A topic's records stay in order even if a later call completes first. If a call takes longer than <c>max.block.ms</c>, its record
    /// fails.
    /// </remarks>
    /// <param name="headers">The headers of the record. The serializer may change the list.</param>
    ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation);

    ValueTask<T> DeserializeAsync(
        ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation);
}

/// <summary>Converts record keys or values to and from bytes. Implementations must be thread-safe.</summary>
/// <typeparam name="T">The type of the values.</typeparam>
public interface ISerializer<T> : IAsyncSerializer<T>
{
    void Serialize(T value, IBufferWriter<byte> output);

    T Deserialize(ReadOnlySpan<byte> bytes);

    ValueTask IAsyncSerializer<T>.SerializeAsync(
        T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation)
    {
        Serialize(value, output);
        return default;
    }

    ValueTask<T> IAsyncSerializer<T>.DeserializeAsync(
        ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation) =>
        new(Deserialize(bytes.Span));
}
