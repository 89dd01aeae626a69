using System.Collections.Immutable;
using ActorBroker.Persistence.Events;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Migration;

/// <summary>Appends events to any journal through Akka's journal protocol.</summary>
internal sealed class PluginWriter(RawJournal journal, IActorRef actor, PluginCalls calls) : IEventWriter
{
    /// <summary>Some databases limit a transaction to this many rows.</summary>
    private const int MaxEventsPerRequest = 100;

    private readonly string _writer = Guid.NewGuid().ToString();

    /// <summary>A request has at most one atomic write of each entity. A plugin may store any subset of a request's writes before a
    /// crash, and that must leave no gap in an entity's events.</summary>
    public async Task AppendAsync(List<EventRun> runs)
    {
        var writes = new List<MigratedEvent[]>();
        var ids = new HashSet<string>(StringComparer.Ordinal);
        var count = 0;
        foreach (var events in runs.SelectMany(run => run.Events.Chunk(MaxEventsPerRequest)))
        {
            if (ids.Contains(events[0].PersistenceId) || count + events.Length > MaxEventsPerRequest)
            {
                await WriteAsync(writes);
                writes.Clear();
                ids.Clear();
                count = 0;
            }
            writes.Add(events);
            ids.Add(events[0].PersistenceId);
            count += events.Length;
        }
        if (writes.Count > 0) await WriteAsync(writes);
    }

    /// <summary>Only an event can raise the number in Akka's protocol. If the process is killed before the placeholder is deleted, the
    /// next run deletes it like any event that the source no longer has.</summary>
    public async Task SkipToAsync(string id, long highest)
    {
        await WriteAsync([[new(id, highest, "placeholder for deleted events", Manifest: "", Timestamp: 0, Tags: [])]]);
        await journal.DeleteAsync(id, highest);
    }

    private async Task WriteAsync(List<MigratedEvent[]> writes)
    {
        List<IPersistentEnvelope> messages = [.. writes.Select(events => new AtomicWrite(events.Select(ToPersistent).ToImmutableList()))];
        // The journal responds once for the request and once for each event.
        var expected = 1 + writes.Sum(events => events.Length);
        var responses = await calls.AskAsync(actor, replyTo => new WriteMessages(messages, replyTo, 1), all => all.Count == expected);
        foreach (var response in responses)
        {
            if (response is WriteMessageFailure failure) throw Failed(failure.Persistent, failure.Cause);
            if (response is WriteMessageRejected rejection) throw Failed(rejection.Persistent, rejection.Cause);
        }
    }

    private IPersistentRepresentation ToPersistent(MigratedEvent migrated) => new TimestampedPersistent(migrated.ToPersistent(_writer));

    private static IOException Failed(IPersistentRepresentation persistent, Exception cause) =>
        new($"Can't write event {persistent.SequenceNr} of '{persistent.PersistenceId}': {cause.Message}", cause);
}
