using System.Buffers;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>Converts the values of topics to bytes and back. It sees topic and headers, and may wait, for example for a registry of
/// schemas. Many threads call it at once, and never for a tombstone.</summary>
/// <remarks>A serializer that needs only the value implements <see cref="ISerializer{T}"/>, which is faster.</remarks>
/// <typeparam name="T">The type of the values.</typeparam>
public interface IAsyncSerializer<T>
{
    /// <remarks>The records of a topic keep their order, even if a later call ends first. A call that needs longer than
    /// <c>max.block.ms</c> fails its record.</remarks>
    /// <param name="headers">The headers of the record. The serializer may change the list.</param>
    ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation);

    ValueTask<T> DeserializeAsync(
        ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation);
}

/// <summary>Converts the values or the keys of a topic to bytes and back. Many threads call it at once.</summary>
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
