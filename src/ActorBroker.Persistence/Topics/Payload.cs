using System.Globalization;
using System.Text;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Persistence.Topics;

/// <summary>An event or a snapshot, as one of Akka's serializers has written it.</summary>
internal sealed record Payload(byte[] Bytes, int SerializerId, string Manifest)
{
    public const string SerializerHeader = "akka-serializer";
    public const string ManifestHeader = "akka-manifest";

    /// <param name="fallback">The name of the serializer for types without a binding, or null for the system's default.</param>
    /// <exception cref="Exception">The serializer threw this exception.</exception>
    public static Payload Of(ExtendedActorSystem system, object value, string? fallback) => Serialization.WithTransport(system, () =>
    {
        ArgumentNullException.ThrowIfNull(value); // Akka would serialize null, but no recovery could offer it.
        var serializer = system.Serialization.FindSerializerFor(value, fallback);
        return new Payload(serializer.ToBinary(value), serializer.Identifier, Serialization.ManifestFor(serializer, value) ?? "");
    });

    /// <summary>Headers have text, so that the tools of Kafka can show them.</summary>
    public static RecordHeader Header(string name, long number) => Header(name, number.ToString(CultureInfo.InvariantCulture));

    /// <inheritdoc cref="Header(string, long)"/>
    public static RecordHeader Header(string name, string text) => new(name, Encoding.UTF8.GetBytes(text));

    public void AddHeaders(List<RecordHeader> headers)
    {
        headers.Add(Header(SerializerHeader, SerializerId));
        if (Manifest.Length > 0) headers.Add(Header(ManifestHeader, Manifest));
    }

    /// <summary>A record without a serializer's id comes from a Kafka client, and is read as <c>byte[]</c>.</summary>
    public static Payload Read(in RecordView record)
    {
        const int ByteArraySerializer = 4;
        var serializer = ByteArraySerializer;
        var manifest = "";
        foreach (var header in record.Headers)
        {
            if (header.Key.SequenceEqual("akka-manifest"u8)) manifest = Encoding.UTF8.GetString(header.Value);
            else if (header.Key.SequenceEqual("akka-serializer"u8))
                serializer = int.TryParse(header.Value, CultureInfo.InvariantCulture, out var id) ? id : int.MinValue;
        }
        return new(record.Value.ToArray(), serializer, manifest);
    }

    /// <param name="what">The word "event" or "snapshot", for the exception.</param>
    /// <exception cref="UnreadableRecordException">The serializer is unknown, or has failed.</exception>
    public object Deserialize(ExtendedActorSystem system, string persistenceId, long sequenceNr, string what)
    {
        try
        {
            return system.Serialization.Deserialize(Bytes, SerializerId, Manifest)
                ?? throw new InvalidDataException("The serializer returned null.");
        }
        catch (Exception e) // A serializer may throw anything, and does not know which record it reads.
        {
            throw new UnreadableRecordException(persistenceId, sequenceNr, what, e);
        }
    }
}
