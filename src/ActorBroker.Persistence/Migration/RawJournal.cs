using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Migration;

/// <summary>An event with all that a migration preserves.</summary>
/// <param name="Timestamp">In the source's unit, usually ticks. 0 means that the source has none.</param>
internal sealed record MigratedEvent(string PersistenceId, long SequenceNr, object Payload, string Manifest, long Timestamp, string[] Tags)
{
    public Persistent ToPersistent(string writer) => new(
        Tags.Length == 0 ? Payload : new Tagged(Payload, Tags.ToImmutableHashSet()), SequenceNr, PersistenceId, Manifest, isDeleted: false,
        ActorRefs.NoSender, writer, Timestamp);
}

/// <summary>The sequence numbers of an entity in one journal.</summary>
/// <param name="First">The number of the first event that is not deleted, or <paramref name="Highest"/> + 1 if there is none.</param>
/// <param name="Highest">The highest number ever used, or 0.</param>
internal readonly record struct SequenceRange(long First, long Highest)
{
    public bool IsEmpty => First > Highest;
}

/// <summary>Reads and deletes the events of any journal whose only event adapter is <see cref="RawEventAdapter"/>.</summary>
internal sealed class RawJournal(IActorRef journal, IReadJournal queries, string queriesId, PluginCalls calls)
{
    private readonly ICurrentPersistenceIdsQuery _ids = Require<ICurrentPersistenceIdsQuery>(queries, queriesId);
    private readonly ICurrentEventsByPersistenceIdQuery _byId = Require<ICurrentEventsByPersistenceIdQuery>(queries, queriesId);

    public Task<IReadOnlyList<string>> IdsAsync() => calls.ListAsync(_ids.CurrentPersistenceIds());

    /// <summary>Passes all events to a handler, in the journal's global order if it has one.</summary>
    /// <param name="ids">The entities to read if it has none.</param>
    public Task ReadAllAsync(IReadOnlyCollection<string> ids, int pageSize, Func<List<MigratedEvent>, Task> handle)
    {
        var events = queries is ICurrentAllEventsQuery all
            ? all.CurrentAllEvents(Offset.NoOffset())
            : Source.From(ids).ConcatMany(id => _byId.CurrentEventsByPersistenceId(id, 1, long.MaxValue));
        return calls.ForEachPageAsync(events, pageSize, async page => await handle(await ConvertAsync(page)));
    }

    /// <summary>Returns an entity's events between two sequence numbers, both included.</summary>
    public async Task<List<MigratedEvent>> ReadAsync(string id, long from, long to) =>
        await ConvertAsync(await calls.ListAsync(_byId.CurrentEventsByPersistenceId(id, from, to)));

    /// <summary>Asks the journal as a recovery does, because queries may lag and don't report the highest sequence number.</summary>
    public async Task<SequenceRange> RangeAsync(string id)
    {
        var (events, highest) = await ReplayAsync(id, from: 1, to: long.MaxValue, max: 1);
        return new(events is [var first, ..] ? first.SequenceNr : highest + 1, highest);
    }

    public async Task DeleteAsync(string id, long to)
    {
        if (await calls.AskAsync(journal, replyTo => new DeleteMessagesTo(id, to, replyTo)) is DeleteMessagesFailure failure)
            throw new IOException($"Can't delete the events of '{id}' up to {to}: {failure.Cause.Message}", failure.Cause);
    }

    private static T Require<T>(IReadJournal queries, string id)
        where T : class =>
        queries as T ?? throw new ConfigurationException($"Read journal '{id}' does not implement {typeof(T).Name}.");

    private async Task<List<MigratedEvent>> ConvertAsync(IEnumerable<EventEnvelope> page)
    {
        // If the application's adapters have run after all, an event may have several envelopes.
        var envelopes = page.DistinctBy(each => (each.PersistenceId, each.SequenceNr)).ToList();
        var replayed = await ReplayUnadaptedAsync(envelopes);
        var events = new List<MigratedEvent>(envelopes.Count);
        foreach (var each in envelopes)
        {
            // An event that the replay lacks has been deleted meanwhile.
            if ((each.Event as RawEvent ?? replayed.GetValueOrDefault((each.PersistenceId, each.SequenceNr))) is { } raw)
                events.Add(new(each.PersistenceId, each.SequenceNr, raw.Payload, raw.Manifest, each.Timestamp, each.Tags ?? []));
        }
        return events;
    }

    /// <summary>Some queries ignore the adapters of their write-plugin, such as the one by persistence id of Akka.Persistence.Sql. Their
    /// envelopes reveal no manifest, so these events are replayed.</summary>
    private async Task<Dictionary<(string, long), RawEvent>> ReplayUnadaptedAsync(List<EventEnvelope> envelopes)
    {
        var found = new Dictionary<(string, long), RawEvent>();
        foreach (var ofId in envelopes.Where(each => each.Event is not RawEvent).GroupBy(each => each.PersistenceId))
        {
            var (events, _) = await ReplayAsync(ofId.Key, ofId.First().SequenceNr, ofId.Last().SequenceNr, long.MaxValue);
            foreach (var each in events) found[(ofId.Key, each.SequenceNr)] = (RawEvent)each.Payload;
        }
        return found;
    }

    private async Task<(List<IPersistentRepresentation> Events, long Highest)> ReplayAsync(string id, long from, long to, long max)
    {
        var responses = await calls.AskAsync(
            journal, replyTo => new ReplayMessages(from, to, max, id, replyTo), static all => all[^1] is not ReplayedMessage);
        if (responses[^1] is ReplayMessagesFailure failure)
            throw new IOException($"Can't replay the events of '{id}': {failure.Cause.Message}", failure.Cause);
        var events = responses.OfType<ReplayedMessage>().Select(each => each.Persistent).ToList();
        return (events, ((RecoverySuccess)responses[^1]).HighestSequenceNr);
    }
}
