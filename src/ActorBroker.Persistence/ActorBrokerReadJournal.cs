using System.Collections.Immutable;
using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Queries;
using ActorBroker.Persistence.Topics;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence;

/// <summary>
/// The Akka.Persistence.Query read journal. Obtain it with
/// <c>system.ReadJournalFor&lt;ActorBrokerReadJournal&gt;(ActorBrokerReadJournal.Identifier)</c>. A query fetches committed records, so it
/// never polls or skips events, and it resumes after a failover. A query whose name starts with Current completes after emitting the events
/// that existed when it started reading. A stream fails with an <see cref="UnreadableRecordException"/> at an event that can't be
/// deserialized.
/// </summary>
public sealed class ActorBrokerReadJournal
    : IPersistenceIdsQuery, ICurrentPersistenceIdsQuery, IEventsByPersistenceIdQuery, ICurrentEventsByPersistenceIdQuery,
        IEventsByTagQuery, ICurrentEventsByTagQuery, IAllEventsQuery, ICurrentAllEventsQuery
{
    public const string Identifier = "akka.persistence.query.journal.actorbroker";

    private readonly ExtendedActorSystem _system;
    private readonly EventLog _events;
    private readonly EventAdapters _adapters;
    private readonly SharedReads _reads;

    /// <summary>The reads of the snapshots' topic, or null if the journal has no snapshot store on ActorBroker.</summary>
    private readonly SharedReads? _snapshotReads;

    /// <param name="journal">The path of the journal's section.</param>
    /// <param name="snapshotStore">The path of the snapshot store whose persistence ids count too, or null.</param>
    internal ActorBrokerReadJournal(ExtendedActorSystem system, string journal, string? snapshotStore)
    {
        var all = system.Settings.Config;
        if (!all.HasPath(journal)) throw new ConfigurationException($"write-plugin: journal '{journal}' is not configured.");
        _system = system;
        _events = new(ActorBrokerPersistence.TopicOf(system, PluginTopic.OfJournal(all.GetConfig(journal)).ForQueries()));
        _reads = new(_events.Topic);
        _adapters = Akka.Persistence.Persistence.Instance.Apply(system).AdaptersFor(journal);
        if (snapshotStore is not null)
        {
            var snapshots = PluginTopic.OfSnapshots(all.GetConfig(snapshotStore));
            _snapshotReads = new(ActorBrokerPersistence.TopicOf(system, snapshots.ForQueries()));
        }
    }

    /// <summary>Returns the defaults. Akka.Persistence.Query calls this method.</summary>
    public static Config DefaultConfiguration() => ActorBrokerPersistence.DefaultConfiguration;

    /// <summary>
    /// Emits, once each, every persistence ID that has or has had events or snapshots. The live query then emits new IDs as they appear.
    /// The query reads both topics from the beginning and keeps all IDs in memory.
    /// </summary>
    public Source<string, NotUsed> PersistenceIds() => Ids(isLive: true);

    /// <inheritdoc cref="PersistenceIds"/>
    public Source<string, NotUsed> CurrentPersistenceIds() => Ids(isLive: false);

    /// <summary>
    /// Emits the events for a persistence ID in an inclusive range of sequence numbers. The stream completes at the upper bound. The query
    /// reads stored events through the key index, and new events from a reader that all live queries share.
    /// </summary>
    public Source<EventEnvelope, NotUsed> EventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        OfEntity(persistenceId, fromSequenceNr, toSequenceNr, isLive: true);

    /// <summary>Emits the stored events for a persistence ID in an inclusive range of sequence numbers.</summary>
    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        OfEntity(persistenceId, fromSequenceNr, toSequenceNr, isLive: false);

    /// <summary>Emits the events with a tag after an offset. The query reads all events and filters them.</summary>
    /// <param name="offset">No offset to start at the beginning, the offset of the last envelope that the application has processed, or
    /// <see cref="FromEnd"/>.</param>
    /// <exception cref="ArgumentException">The offset does not belong to this journal.</exception>
    public Source<EventEnvelope, NotUsed> EventsByTag(string tag, Offset? offset = null) =>
        OfJournal(tag ?? throw new ArgumentNullException(nameof(tag)), offset, isLive: true);

    /// <inheritdoc cref="EventsByTag"/>
    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset? offset = null) =>
        OfJournal(tag ?? throw new ArgumentNullException(nameof(tag)), offset, isLive: false);

    /// <summary>Emits all events after an offset.</summary>
    /// <inheritdoc cref="EventsByTag" path="/param|/exception"/>
    public Source<EventEnvelope, NotUsed> AllEvents(Offset? offset = null) => OfJournal(tag: null, offset, isLive: true);

    /// <inheritdoc cref="AllEvents"/>
    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset? offset = null) => OfJournal(tag: null, offset, isLive: false);

    private Source<EventEnvelope, NotUsed> OfEntity(string persistenceId, long from, long to, bool isLive) => QuerySource
        .Of(() => new EntityEvents(_events, _reads, persistenceId, from, to, isLive))
        .SelectMany(stored => EnvelopesOf(stored, new Sequence(stored.SequenceNr)))
        .ReadAhead();

    private Source<EventEnvelope, NotUsed> OfJournal(string? tag, Offset? offset, bool isLive)
    {
        if (offset is FromEnd last) return StartOfLast(last.Count, tag).ConcatMany(start => OfJournal(tag, start, isLive)).ReadAhead();
        var partitions = _events.Topic.Options.Partitions;
        var next = offset switch
        {
            null or NoOffset or Sequence { Value: 0 } => new long[partitions],
            Sequence { Value: > 0 } sequence when partitions == 1 => [sequence.Value],
            PartitionOffsets offsets when offsets.Next.Count == partitions && offsets.Next.Min() >= 0 => offsets.Next,
            _ => throw new ArgumentException(
                $"A query on a journal with {partitions} partitions can only resume from the offset of one of its envelopes, not from "
                + $"{offset.GetType().Name} {offset}.", nameof(offset)),
        };
        return QuerySource.Of(() => new JournalEvents(_events, _reads, next, tag, isLive))
            .SelectMany(each => EnvelopesOf(each.Event, each.Offset))
            .ReadAhead();
    }

    /// <summary>The offset after which the last events begin. Finding it reads the whole journal.</summary>
    private Source<Offset, NotUsed> StartOfLast(int count, string? tag) => QuerySource
        .Of(() => new JournalEvents(_events, _reads, new long[_events.Topic.Options.Partitions], tag, isLive: false))
        .Aggregate(
            (Offsets: ImmutableQueue.Create(Offset.NoOffset()), Events: 0),
            (last, each) => last.Events < count
                ? (last.Offsets.Enqueue(each.Offset), last.Events + 1)
                : (last.Offsets.Dequeue().Enqueue(each.Offset), count))
        .Select(last => last.Offsets.Peek());

    private IEnumerable<EventEnvelope> EnvelopesOf(StoredEvent stored, Offset offset)
    {
        var payload = stored.ToPersistent(_system).Payload;
        return _adapters.Get(payload.GetType()).FromJournal(payload, stored.Manifest).Events
            .Select(adapted => new EventEnvelope(offset, stored.PersistenceId, stored.SequenceNr, adapted, stored.Timestamp, stored.Tags));
    }

    private Source<string, NotUsed> Ids(bool isLive)
    {
        var ids = IdsIn(_reads, isLive);
        if (_snapshotReads is not null) ids = ids.Merge(IdsIn(_snapshotReads, isLive));
        return ids.StatefulSelectMany<string, string, NotUsed>(static () =>
        {
            var seen = new HashSet<string>(StringComparer.Ordinal);
            return id => seen.Add(id) ? [id] : [];
        }).ReadAhead();
    }

    private static Source<string, NotUsed> IdsIn(SharedReads reads, bool isLive) => QuerySource
        .Of(() => new TopicScan(reads, new long[reads.Topic.Options.Partitions], isLive))
        .Select(static record => record.PersistenceId);
}

/// <summary>The provider of <see cref="ActorBrokerReadJournal"/>, which Akka.Persistence.Query creates from the configuration.</summary>
public sealed class ActorBrokerReadJournalProvider(ExtendedActorSystem system, Config config) : IReadJournalProvider
{
    public IReadJournal GetReadJournal()
    {
        var all = system.Settings.Config;
        var journal = config.GetString("write-plugin", ActorBrokerPersistence.JournalId);
        // Only the default journal is known to share its persistence ids with the default snapshot store.
        var hasSnapshots = all.GetString("akka.persistence.journal.plugin") == journal
            && all.GetString("akka.persistence.snapshot-store.plugin") == ActorBrokerPersistence.SnapshotStoreId;
        return new ActorBrokerReadJournal(system, journal, hasSnapshots ? ActorBrokerPersistence.SnapshotStoreId : null);
    }
}
