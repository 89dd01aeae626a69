using System.Runtime.InteropServices;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Persistence.Events;

/// <summary>Appends the events of persistence ids to a topic under a condition, reads them, and deletes them. The class is
/// thread-safe.</summary>
internal sealed class EventLog(KeyedTopic topic)
{
    /// <summary>An id with half of a surrogate pair would get the key of another id.</summary>
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public KeyedTopic Topic => topic;

    /// <exception cref="EncoderFallbackException">The id is not valid Unicode.</exception>
    public static byte[] KeyOf(string persistenceId) => StrictUtf8.GetBytes(persistenceId);

    /// <summary>Returns the highest sequence number of an id, and the number up to which its events are deleted.</summary>
    /// <param name="from">The deletion number is exact for the events from this sequence number on. A higher value makes the search
    /// shorter.</param>
    public Task<ReadKeyResponse> NumbersAsync(string persistenceId, long from, CancellationToken cancellation) =>
        topic.ReadAsync(topic.Request(KeyOf(persistenceId)) with { FromSequence = from, MaxBytes = 0 }, cancellation);

    /// <summary>Reads some events of an id, from a sequence number and an offset on. Deleted ones are left out.</summary>
    public async Task<(List<StoredEvent> Events, ReadKeyResponse Response)> ReadAsync(
        string persistenceId, long from, Offset fromOffset, CancellationToken cancellation, int maxBytes = 1 << 20)
    {
        var key = KeyOf(persistenceId);
        var request = topic.Request(key) with { FromSequence = Math.Max(from, 1), FromOffset = fromOffset, MaxBytes = maxBytes };
        var response = await topic.ReadAsync(request, cancellation).ConfigureAwait(false);
        using var records = KeyReads.Open(request, response);
        var events = new List<StoredEvent>();
        for (; records.MoveNext(); records.Accept(records.Current.Offset))
            if (StoredEvent.Read(records.Current) is { } stored) events.Add(stored);
        return (events, response);
    }

    /// <summary>Appends events of one id and one writer as one batch, so all of them are stored or none.</summary>
    /// <param name="expected">The last stored sequence number that the writer knows.</param>
    /// <param name="isBehind">Receives the journal's last number if that is lower than expected. No other writer can cause this, so the
    /// append continues.</param>
    /// <exception cref="ConcurrentWriterException">Another writer has stored a higher sequence number.</exception>
    public async Task AppendAsync(List<StoredEvent> events, long expected, Action<long> isBehind, CancellationToken cancellation)
    {
        var first = events[0];
        var key = KeyOf(events[0].PersistenceId);
        var writer = (await topic.OpenAsync(cancellation).ConfigureAwait(false)).Writers[topic.PartitionOf(key)];
        while (await writer.AppendAsync(BatchOf(key, events, expected), cancellation).ConfigureAwait(false) is { } refusal)
        {
            // The leader refuses only when the conflicting records are committed, so this read returns them.
            var (found, response) =
                await ReadAsync(first.PersistenceId, first.SequenceNr, Offset.Zero, cancellation, maxBytes: 1).ConfigureAwait(false);
            // The answer to an earlier attempt was lost.
            if (found is [var stored, ..] && stored.SequenceNr == first.SequenceNr && stored.Writer == first.Writer) return;
            if (response.LastSequence > expected) throw new ConcurrentWriterException(first.PersistenceId, expected, response.LastSequence);
            if (response.LastSequence == expected) throw new KafkaException(ErrorCode.InvalidRecord, refusal);
            isBehind(expected = response.LastSequence);
        }
    }

    /// <summary>Appends a marker that hides events at once. Compaction removes them later, and the marker keeps their highest
    /// number.</summary>
    public async Task DeleteAsync(string persistenceId, long toSequenceNr, CancellationToken cancellation)
    {
        var numbers = await NumbersAsync(persistenceId, from: 1, cancellation).ConfigureAwait(false);
        var to = Math.Min(toSequenceNr, numbers.LastSequence);
        if (to > numbers.DeletedTo) await AppendMarkerAsync(persistenceId, to, cancellation).ConfigureAwait(false);
    }

    /// <summary>Deletes the events up to a sequence number, which becomes the id's highest one if it has no higher event.</summary>
    public async Task AppendMarkerAsync(string persistenceId, long to, CancellationToken cancellation)
    {
        var key = KeyOf(persistenceId);
        using var marker = new RecordBatchBuilder(initialBytes: 0);
        marker.Append(NowMs, key, OptionalBytes.Null, [Payload.Header(KeyHeaders.DeleteToName, to)]);
        var writer = (await topic.OpenAsync(cancellation).ConfigureAwait(false)).Writers[topic.PartitionOf(key)];
        if (await writer.AppendAsync(marker.Build(), cancellation).ConfigureAwait(false) is { } refusal)
            throw new KafkaException(ErrorCode.InvalidRecord, refusal);
    }

    public long NowMs => topic.ClientOptions.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="expected">The last sequence number that the key must have for the leader to accept the batch.</param>
    public static byte[] BatchOf(byte[] key, List<StoredEvent> events, long expected)
    {
        using var batch = new RecordBatchBuilder();
        foreach (var each in events)
            batch.Append(
                each.TimestampMs, key, each.Payload.Bytes,
                CollectionsMarshal.AsSpan(each.Headers(batch.RecordCount == 0 ? expected : null)));
        return batch.BuildInPlace().ToArray();
    }
}
