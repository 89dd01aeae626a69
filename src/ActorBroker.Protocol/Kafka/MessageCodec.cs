using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace ActorBroker.Protocol.Kafka;

/// <summary>Reads and writes a family of messages that only our brokers use. See <see cref="MessageFamilyAttribute"/>.</summary>
/// <remarks>
/// A message has a version, its fields in Kafka's compact encoding, and tagged fields. Its name is sent before or beside these bytes. The
/// structures in a message have no tagged fields, unless they declare some. An <c>ImmutableArray</c> may be <c>default</c>.
/// Brokers of two releases exchange messages during an upgrade, and each release reads older journals. So a new field must be a tagged one.
/// </remarks>
internal abstract class MessageCodec<T>
{
    private const short Version = 0;

    /// <exception cref="ArgumentException">The message has <see cref="NotSentAttribute"/>.</exception>
    public abstract string NameOf(T message);

    /// <exception cref="WireException">The bytes are malformed, or the message is newer than this broker.</exception>
    public T Read(string name, ref WireReader wire)
    {
        wire.FormatVersion(Version, name);
        return ReadFields(name, ref wire, Version);
    }

    public void Write(WireWriter wire, T message)
    {
        wire.Int16(Version);
        WriteFields(wire, message, Version);
    }

    /// <inheritdoc cref="Read"/>
    public T ReadWithName(ref WireReader wire) => Read(wire.String(flexible: true), ref wire);

    public void WriteWithName(WireWriter wire, T message)
    {
        wire.String(NameOf(message), flexible: true);
        Write(wire, message);
    }

    /// <inheritdoc cref="Read"/>
    public ImmutableArray<T> ReadAll(ref WireReader wire) =>
        ImmutableCollectionsMarshal.AsImmutableArray(wire.Array(flexible: true, Version, (ref wire, _) => ReadWithName(ref wire)));

    public void WriteAll(WireWriter wire, ImmutableArray<T> messages)
    {
        wire.ArrayLength(messages.Length, flexible: true);
        foreach (var message in messages) WriteWithName(wire, message);
    }

    protected abstract T ReadFields(string name, ref WireReader wire, short version);

    protected abstract void WriteFields(WireWriter wire, T message, short version);

    protected static WireException Unknown(string name) => new($"{typeof(T).Name} '{name}' requires a newer broker release.");

    protected static ArgumentException NotSent(T message) => new($"{message?.GetType()} is never sent.", nameof(message));
}
