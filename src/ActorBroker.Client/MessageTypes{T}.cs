using System.Buffers;
using System.Text;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Client;

/// <summary>A serializer for a topic with values of several types, for example <c>new
/// MessageTypes&lt;IOrderEvent&gt;().With&lt;Paid&gt;("paid")</c>. The header <c>message-type</c> has the name of a value's type in
/// UTF-8.</summary>
/// <remarks>Only the listed types are written and read. No record can make the program load a type.</remarks>
/// <typeparam name="T">The common type of the values: an interface, a base class, or <see cref="object"/>.</typeparam>
public sealed class MessageTypes<T> : IAsyncSerializer<T>, IMessageTypes
    where T : class
{
    private const string Header = "message-type";

    /// <summary>An error quotes at most this much of a name, because the producer has chosen it.</summary>
    private const int MaxQuotedBytes = 100;

    private readonly Entry[] _entries;
    private readonly Entry? _others;

    /// <summary>Creates a list without types.</summary>
    public MessageTypes() : this([], null)
    {
    }

    private MessageTypes(Entry[] entries, Entry? others) => (_entries, _others) = (entries, others);

    IEnumerable<(string Name, Type Type, object Serializer)> IMessageTypes.Types =>
        _entries.Append(_others).OfType<Entry>().Select(entry => (Encoding.UTF8.GetString(entry.Name), entry.Type, entry.Declared));

    /// <summary>Returns a list with one more type. Types that derive from it need entries of their own.</summary>
    /// <param name="name">The name that records store, so it must not change when the class is renamed. If a type has several names, all
    /// are read and the first is written.</param>
    /// <param name="serializer">The serializer of this type, or null for <see cref="Serializers.Default"/>.</param>
    /// <exception cref="ArgumentException">The name is empty, or in the list already.</exception>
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

    /// <summary>Returns a list that also reads records with an unknown name or without the header. Otherwise such a record fails.</summary>
    /// <param name="serializer">Reads such records. It may read the older records of a topic that had one type, or return a value that the
    /// program skips.</param>
    public MessageTypes<T> WithOthers<TMessage>(IAsyncSerializer<TMessage> serializer)
        where TMessage : T => new(_entries, new([], typeof(TMessage), new Derived<TMessage>(serializer), serializer));

    /// <exception cref="NotSupportedException">The list lacks the type of the value.</exception>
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

    /// <exception cref="InvalidDataException">The record's type name is missing or not in the list.</exception>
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
