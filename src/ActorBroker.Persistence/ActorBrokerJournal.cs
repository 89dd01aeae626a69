using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace ActorBroker.Persistence;

/// <summary>
/// An Akka.Persistence journal backed by a topic with a key index. Akka starts it from the <see cref="ActorBrokerPersistence.JournalId"/>
/// configuration section. An atomic write is rejected if it can't be serialized or exceeds the topic's <c>max.message.bytes</c>. It fails
/// with a <see cref="ConcurrentWriterException"/> if another actor has stored events with the same persistence ID.
/// </summary>
public sealed class ActorBrokerJournal : AsyncWriteJournal
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly UnstoredNumbers _unstored = new();
    private readonly OneAtATime _operations = new();
    private readonly EventLog _events;
    private readonly string? _serializer;

    /// <param name="config">The plugin's configuration section.</param>
    public ActorBrokerJournal(Config config)
    {
        _serializer = PluginSection.Check(_system, config, ActorBrokerPersistence.JournalId, "akka.persistence.journal-plugin-fallback");
        _events = new(ActorBrokerPersistence.TopicOf(_system, PluginTopic.OfJournal(config)));
    }

    public override async Task<long> ReadHighestSequenceNrAsync(
        string persistenceId, long fromSequenceNr, CancellationToken cancellationToken) =>
        (await _operations.RunAsync(persistenceId, () => _events.NumbersAsync(persistenceId, long.MaxValue, cancellationToken)))
        .LastSequence;

    public override async Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max,
        Action<IPersistentRepresentation> recoveryCallback)
    {
        for (var offset = Offset.Zero; max > 0 && fromSequenceNr <= toSequenceNr;)
        {
            var (events, response) = await _events.ReadAsync(persistenceId, fromSequenceNr, offset, CancellationToken.None);
            foreach (var stored in events)
            {
                if (stored.SequenceNr > toSequenceNr || max-- <= 0) return;
                recoveryCallback(stored.ToPersistent(_system));
                fromSequenceNr = stored.SequenceNr + 1;
            }
            if ((offset = response.NextOffset) >= response.EndOffset) return;
        }
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _events.Topic.CheckHealthAsync(cancellationToken);

    protected override bool AroundReceive(Receive receive, object message) =>
        base.AroundReceive(receive, message is WriteMessages request ? TimestampedPersistent.Preserve(request) : message);

    protected override async Task<IImmutableList<Exception?>?> WriteMessagesAsync(
        IEnumerable<AtomicWrite> messages, CancellationToken cancellationToken)
    {
        // The events are serialized before the first await, so a change of a mutable event after that does not reach the journal.
        var writes = messages.Select(write => new PendingWrite(write, this)).ToList();
        if (writes.Count == 0) return null;
        var id = writes[0].Write.PersistenceId;
        if (writes.TrueForAll(each => each.Write.PersistenceId == id))
            await _operations.RunAsync(id, () => StoreAsync(writes, cancellationToken));
        else
            await Task.WhenAll(writes.GroupBy(each => each.Write.PersistenceId)
                .Select(same => _operations.RunAsync(same.Key, () => StoreAsync([.. same], cancellationToken))));
        return writes.TrueForAll(static each => each.Rejection is null) ? null : [.. writes.Select(static each => each.Rejection)];
    }

    protected override Task DeleteMessagesToAsync(string persistenceId, long toSequenceNr, CancellationToken cancellationToken) =>
        _operations.RunAsync(persistenceId, async () =>
        {
            await _events.DeleteAsync(persistenceId, toSequenceNr, cancellationToken);
            return true;
        });

    private static IImmutableList<IPersistentRepresentation> EventsOf(AtomicWrite write) =>
        (IImmutableList<IPersistentRepresentation>)write.Payload;

    /// <summary>Stores the writes of one actor in as few batches as the topic's size limit allows, one batch after the other.</summary>
    private async Task<bool> StoreAsync(List<PendingWrite> writes, CancellationToken cancellation)
    {
        var writer = (writes[0].Write.PersistenceId, EventsOf(writes[0].Write)[0].WriterGuid);
        var last = _unstored.Take(writer) ?? writes[0].Write.LowestSequenceNr - 1;
        var room = (await _events.Topic.OpenAsync(cancellation)).MaxBatchBytes - RecordBatchHeader.SizeBytes;
        var batch = new List<StoredEvent>();
        var bytes = 0L;
        foreach (var write in writes)
        {
            if (write.Bytes > room) write.Rejection ??= TooLarge(write, room);
            if (write.Rejection is not null) continue;
            if (bytes + write.Bytes > room) await AppendAsync();
            batch.AddRange(write.Events);
            bytes += write.Bytes;
        }
        if (batch.Count > 0) await AppendAsync();
        if (writes[^1].Rejection is not null) _unstored.Add(writer, last);
        return true;

        async Task AppendAsync()
        {
            await _events.AppendAsync(batch, last, found => WarnOfGap(batch[0], found), cancellation);
            last = batch[^1].SequenceNr;
            bytes = 0;
            batch.Clear();
        }
    }

    private void WarnOfGap(StoredEvent next, long found) => _log.Warning(
        "Event {0} of [{1}] follows event {2} in the journal. A snapshot is newer than the journal, or events were lost.",
        next.SequenceNr, next.PersistenceId, found);

    private KafkaException TooLarge(PendingWrite write, int room) => new(
        ErrorCode.MessageTooLarge,
        $"The events in this write require up to {write.Bytes} bytes, but max.message.bytes on topic '{_events.Topic.Options.Name}' leaves "
        + $"room for only {room}.");

    /// <summary>An atomic write with its serialized events, or with the reason why it is rejected.</summary>
    private sealed class PendingWrite
    {
        public PendingWrite(AtomicWrite write, ActorBrokerJournal journal)
        {
            Write = write;
            try
            {
                Events =
                    [.. EventsOf(write).Select(each => StoredEvent.Of(each, journal._system, journal._serializer, journal._events.NowMs))];
                Bytes = Events.Sum(static each => each.MaxBytes);
            }
            catch (Exception e) // A serializer may throw anything. The persistent actor gets it in OnPersistRejected.
            {
                Rejection = e;
            }
        }

        public AtomicWrite Write { get; }

        public StoredEvent[] Events { get; } = [];

        public long Bytes { get; }

        public Exception? Rejection { get; set; }
    }
}
