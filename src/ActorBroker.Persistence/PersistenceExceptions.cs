namespace ActorBroker.Persistence;

/// <summary>Another actor with the same persistence id has stored events that this actor has not seen. The write is not stored. Akka stops
/// the actor, and its next start recovers the other writer's events.</summary>
public sealed class ConcurrentWriterException(string persistenceId, long expected, long found) : Exception(
    $"Another writer has stored events for '{persistenceId}': its last sequence number is {found}, but this writer expected {expected}.")
{
    public string PersistenceId { get; } = persistenceId;

    /// <summary>The last sequence number that the journal had.</summary>
    public long FoundSequenceNr { get; } = found;
}

/// <summary>A stored event or snapshot can't be deserialized, or a part of it is missing. The recovery or the query fails, because going on
/// without it would give a wrong state.</summary>
public sealed class UnreadableRecordException(string persistenceId, long sequenceNr, string what, Exception? cause = null) : Exception(
    $"Failed to read {what} {sequenceNr} of '{persistenceId}': {cause?.Message ?? "part of it is missing."}", cause)
{
    public string PersistenceId { get; } = persistenceId;

    public long SequenceNr { get; } = sequenceNr;
}
