using System.Globalization;
using System.Text;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorBroker.Persistence.Events;

/// <summary>An event as a record. The key is the persistence id, the value is what the serializer wrote, and headers have the
/// rest.</summary>
/// <param name="TimestampMs">The record's timestamp, which is the time of the write.</param>
/// <param name="Manifest">The manifest of an event adapter.</param>
internal sealed record StoredEvent(
    string PersistenceId, long SequenceNr, long TimestampMs, string Writer, string Manifest, string[] Tags, Payload Payload)
{
    /// <summary>The timestamp that an imported event brought along, or 0. It has its own header, because a record's timestamp is less
    /// precise, may be replaced or rejected by the broker, and decides when segments are closed and compacted.</summary>
    public long OriginalTimestamp { get; init; }

    /// <summary>The timestamp in ticks, as in Akka's other journals.</summary>
    public long Timestamp => OriginalTimestamp != 0 ? OriginalTimestamp : RecordView.TimeOf(TimestampMs).UtcTicks;

    /// <exception cref="Exception">The serializer threw this exception.</exception>
    public static StoredEvent Of(IPersistentRepresentation persistent, ExtendedActorSystem system, string? serializer, long nowMs)
    {
        var (value, tags) = persistent.Payload is Tagged tagged ? (tagged.Payload, tagged.Tags.ToArray()) : (persistent.Payload, []);
        return new(
            persistent.PersistenceId, persistent.SequenceNr, nowMs, persistent.WriterGuid ?? "", persistent.Manifest ?? "", tags,
            Payload.Of(system, value, serializer))
        {
            OriginalTimestamp = persistent.Timestamp,
        };
    }

    /// <returns>The event, or null if the record has no sequence number, such as a deletion marker or a foreign record.</returns>
    public static StoredEvent? Read(in RecordView record)
    {
        if (!record.HasKey || !KeyHeaders.TryRead(record, out var known) || known.Sequence == 0) return null;
        var writer = "";
        var manifest = "";
        var tags = default(List<string>);
        var timestamp = 0L;
        foreach (var header in record.Headers)
        {
            if (header.Key.SequenceEqual("akka-writer"u8)) writer = Encoding.UTF8.GetString(header.Value);
            else if (header.Key.SequenceEqual("akka-adapter-manifest"u8)) manifest = Encoding.UTF8.GetString(header.Value);
            else if (header.Key.SequenceEqual("akka-tag"u8)) (tags ??= []).Add(Encoding.UTF8.GetString(header.Value));
            else if (header.Key.SequenceEqual("akka-timestamp"u8)
                && long.TryParse(header.Value, CultureInfo.InvariantCulture, out var time))
                timestamp = time;
        }
        return new(
            Encoding.UTF8.GetString(record.Key), known.Sequence, record.TimestampMs, writer, manifest, tags?.ToArray() ?? [],
            Payload.Read(record))
        {
            OriginalTimestamp = timestamp,
        };
    }

    /// <param name="expected">The last sequence number that the key must have for the leader to accept the batch. It is null for all but
    /// the first record of a batch.</param>
    public List<RecordHeader> Headers(long? expected)
    {
        List<RecordHeader> headers = [Payload.Header(KeyHeaders.SequenceName, SequenceNr)];
        if (expected is { } last) headers.Add(Payload.Header(KeyHeaders.ExpectedSequenceName, last));
        Payload.AddHeaders(headers);
        if (Writer.Length > 0) headers.Add(Payload.Header("akka-writer", Writer));
        if (Manifest.Length > 0) headers.Add(Payload.Header("akka-adapter-manifest", Manifest));
        if (OriginalTimestamp != 0) headers.Add(Payload.Header("akka-timestamp", OriginalTimestamp));
        foreach (var tag in Tags) headers.Add(Payload.Header("akka-tag", tag));
        return headers;
    }

    /// <summary>The event's record is at most this large.</summary>
    public long MaxBytes =>
        256 + Payload.Bytes.LongLength + BytesOf(PersistenceId) + BytesOf(Writer) + BytesOf(Manifest) + BytesOf(Payload.Manifest)
        + (OriginalTimestamp != 0 ? 40 : 0) + Tags.Sum(static tag => 16L + BytesOf(tag));

    /// <exception cref="UnreadableRecordException">The serializer is unknown, or has failed.</exception>
    public Persistent ToPersistent(ExtendedActorSystem system) => new(
        Payload.Deserialize(system, PersistenceId, SequenceNr, "event"), SequenceNr, PersistenceId, Manifest, isDeleted: false,
        ActorRefs.NoSender, Writer, Timestamp);

    private static int BytesOf(string text) => Encoding.UTF8.GetByteCount(text);
}
