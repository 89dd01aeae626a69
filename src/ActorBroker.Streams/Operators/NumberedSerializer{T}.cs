using System.Buffers;
using ActorBroker.Client;

namespace ActorBroker.Streams;

/// <summary>Writes eight bytes of a number before a value of the user, so that an operator can keep its own field in a slot.</summary>
internal sealed class NumberedSerializer<T>(ISerializer<T> values) : ISerializer<(long Number, T Value)>
{
    public void Serialize((long Number, T Value) value, IBufferWriter<byte> output)
    {
        Serializers.BigEndianInt64.Serialize(value.Number, output);
        values.Serialize(value.Value ?? throw new InvalidDataException("The aggregate is null."), output);
    }

    public (long Number, T Value) Deserialize(ReadOnlySpan<byte> bytes) =>
        (Serializers.BigEndianInt64.Deserialize(bytes[..sizeof(long)]), values.Deserialize(bytes[sizeof(long)..]));
}
