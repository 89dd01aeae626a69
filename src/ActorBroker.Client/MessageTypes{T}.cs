using System.Buffers;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>
/// A serializer for a topic with values of several types, for example <c>new
/// MessageTypes&lt;IOrderEvent&gt;().With&lt;Paid&gt;("paid")</c>. The <c>message-type</c> header holds each value's type name in UTF-8.
/// </summary>
/// <remarks>Only registered types are serialized and deserialized. A record can never cause the application to load a type.</remarks>
/// <typeparam name="T">The common type of the values: an interface, a base class, or <see cref="object"/>.</typeparam>
public sealed class MessageTypes<T> : IAsyncSerializer<T>, IMessageTypes
    where T : class
{
    private const string Header = "message-type";

    /// <summary>An error quotes at most this much of a name, because the producer has chosen it.</summary>
    private const int MaxQuotedBytes = 100;

    private readonly Entry[] _entries;
    private readonly Entry? _others;

    /// <summary>Creates a serializer with no registered types.</summary>
    public MessageTypes() : this([], null)
    {
    }

    private MessageTypes(Entry[] entries, Entry? others)
    {
        _entries = entries;
        _others = others;
    }

    IEnumerable<(string Name, Type Type, object Serializer)> IMessageTypes.Types =>
        _entries.Append(_others).OfType<Entry>().Select(entry => (Encoding.UTF8.GetString(entry.Name), entry.Type, entry.Declared));

    /// <summary>Returns a copy with an additional registered type. Derived types must be registered separately.</summary>
    /// <param name="name">The name stored in records, which must stay the same if the class is renamed. If a type has several names, all
    /// are accepted when reading and the first is used when writing.</param>
    /// <param name="serializer">The serializer for this type, or null for <see cref="Serializers.Default"/>.</param>
    /// <exception cref="ArgumentException">The name is empty or already registered.</exception>
    public MessageTypes<T> With<TMessage>(string name, IAsyncSerializer<TMessage>? serializer = null)
        where TMessage : T
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        var bytes = Serializers.StrictUtf8.GetBytes(name);
        if (Find(bytes) is { } taken) throw new ArgumentException(
            $"The name '{name}' is already registered for {taken.Type.Name}", nameof(name));
        serializer ??= Serializers.Default<TMessage>();
        return new([.. _entries, new(bytes, typeof(TMessage), new Derived<TMessage>(serializer), serializer)], _others);
    }

    /// <summary>Returns a copy that also reads records with an unknown or missing type name, which would otherwise fail.</summary>
    /// <param name="serializer">The fallback serializer. It can read records from when the topic had a single type, or return a placeholder
    /// that the application skips.</param>
    public MessageTypes<T> WithOthers<TMessage>(IAsyncSerializer<TMessage> serializer)
        where TMessage : T => new(_entries, new([], typeof(TMessage), new Derived<TMessage>(serializer), serializer));

    /// <exception cref="NotSupportedException">The value's type is not registered.</exception>
    public ValueTask SerializeAsync(
        T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation)
    {
        var type = value.GetType();
        var entry = Array.Find(_entries, each => each.Type == type)
            ?? throw new NotSupportedException(
                $"{type.Name} is not a registered message type. Register it by calling With<{type.Name}>(name).");
        for (var i = headers.Count - 1; i >= 0; i--)
            if (headers[i].Key == Header) headers.RemoveAt(i); // A record that was derived from another record has that record's headers.
        headers.Add(new(Header, [.. entry.Name]));
        return entry.Serializer.SerializeAsync(value, output, topic, headers, cancellation);
    }

    /// <exception cref="InvalidDataException">The record's type name is missing or not registered.</exception>
    public ValueTask<T> DeserializeAsync(
        ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation)
    {
        byte[]? name = null;
        for (var i = 0; i < headers.Count; i++)
            if (headers[i].Key == Header) name = headers[i].Value;
        var entry = Find(name) ?? _others ?? throw new InvalidDataException(name is null
            ? $"Header '{Header}' is missing"
            : $"'{Encoding.UTF8.GetString(name, 0, Math.Min(name.Length, MaxQuotedBytes))}' is not a registered message type");
        return entry.Serializer.DeserializeAsync(bytes, topic, headers, cancellation);
    }

    private Entry? Find(ReadOnlySpan<byte> name)
    {
        foreach (var entry in _entries)
            if (name.SequenceEqual(entry.Name)) return entry;
        return null;
    }

    /// <param name="Declared">The serializer that <paramref name="Serializer"/> adapts.</param>
    private sealed record Entry(byte[] Name, Type Type, IAsyncSerializer<T> Serializer, object Declared);

    private sealed class Derived<TMessage>(IAsyncSerializer<TMessage> serializer) : IAsyncSerializer<T>
        where TMessage : T
    {
        public ValueTask SerializeAsync(
            T value, IBufferWriter<byte> output, string topic, IList<RecordHeader> headers, CancellationToken cancellation) =>
            serializer.SerializeAsync((TMessage)value, output, topic, headers, cancellation);

        public async ValueTask<T> DeserializeAsync(
            ReadOnlyMemory<byte> bytes, string topic, IReadOnlyList<RecordHeader> headers, CancellationToken cancellation) =>
            await serializer.DeserializeAsync(bytes, topic, headers, cancellation).ConfigureAwait(false);
    }
}
