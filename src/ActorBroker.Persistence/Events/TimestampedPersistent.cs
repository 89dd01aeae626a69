using System.Collections.Immutable;
using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Events;

/// <summary>An event whose timestamp reaches the journal plugin. Akka calls <see cref="IPersistentRepresentation.Update"/> on each event
/// before a write, and <see cref="Persistent"/> resets its timestamp there.</summary>
internal sealed class TimestampedPersistent(IPersistentRepresentation source)
    : Persistent(
        source.Payload, source.SequenceNr, source.PersistenceId, source.Manifest, source.IsDeleted, source.Sender, source.WriterGuid,
        source.Timestamp),
    IPersistentRepresentation
{
    /// <summary>Returns a request that keeps its events' timestamps. Persistent actors set none, so their requests stay the same.</summary>
    public static WriteMessages Preserve(WriteMessages request)
    {
        foreach (var message in request.Messages)
            if (message is AtomicWrite { Payload: IImmutableList<IPersistentRepresentation> events } && HasTimestamp(events))
                return new([.. request.Messages.Select(Preserve)], request.PersistentActor, request.ActorInstanceId);
        return request;
    }

    IPersistentRepresentation IPersistentRepresentation.Update(
        long sequenceNr, string persistenceId, bool isDeleted, IActorRef sender, string writerGuid) =>
        Update(sequenceNr, persistenceId, isDeleted, sender, writerGuid).WithTimestamp(Timestamp);

    private static bool HasTimestamp(IImmutableList<IPersistentRepresentation> events)
    {
        for (var i = 0; i < events.Count; i++)
            if (events[i].Timestamp != 0) return true;
        return false;
    }

    private static IPersistentEnvelope Preserve(IPersistentEnvelope message) =>
        message is AtomicWrite { Payload: IImmutableList<IPersistentRepresentation> events }
            ? new AtomicWrite(events.Select(IPersistentRepresentation (each) => new TimestampedPersistent(each)).ToImmutableList())
            : message;
}
