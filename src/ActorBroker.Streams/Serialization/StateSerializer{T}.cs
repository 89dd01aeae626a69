using System.Buffers;
using ActorBroker.Client;
using ActorBroker.Client.Admin.Applications;

namespace ActorBroker.Streams.Serialization;

/// <summary>Serializes state, and verifies that it survives a round trip. A handler always gets deserialized state, so anything that the
/// serializer loses would silently change the results.</summary>
/// <remarks>Comparing two object graphs is slow, so after the first values only a sample is verified.</remarks>
internal sealed class StateSerializer<T>(string step, ValueCodec<T> codec) : ISerializer<T>, IValueCodec
{
    private const int AlwaysVerified = 1000;

    /// <summary>A prime, so that the sample does not follow a pattern of the input.</summary>
    private const int SampleInterval = 101;

    /// <summary>Instances in one process share the serializer. A lost increment only shifts the sample.</summary>
    private long _writes;

    public ValueShape Shape => codec.Shape;

    /// <exception cref="TopologyException">The value differs after a round trip.</exception>
    public void Serialize(T value, IBufferWriter<byte> output)
    {
        var number = _writes++;
        if (number >= AlwaysVerified && number % SampleInterval != 0)
        {
            codec.Serialize(value, output);
            return;
        }
        var buffer = new ArrayBufferWriter<byte>();
        codec.Serialize(value, buffer);
        if (RoundTrip.Difference(value, codec.Deserialize(buffer.WrittenSpan)) is { } difference)
            throw new TopologyException(
                $"The state of step '{step}' does not survive a round trip through its serializer: {difference}. Change the state type, "
                + "or pass a serializer that restores all of it.");
        output.Write(buffer.WrittenSpan);
    }

    public T Deserialize(ReadOnlySpan<byte> bytes) => codec.Deserialize(bytes);
}
