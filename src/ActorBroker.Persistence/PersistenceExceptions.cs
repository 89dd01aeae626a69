namespace ActorBroker.Persistence;

/// <summary>
/// Another actor with the same persistence ID has stored events that this actor has not seen. The write is not stored. Akka stops the
/// actor, which recovers the other writer's events when it next starts.
/// </summary>
public sealed class ConcurrentWriterException(string persistenceId, long expected, long found) : Exception(
    $"Another writer has stored events for '{persistenceId}': its last sequence number is {found}, but this writer expected {expected}.")
{
    public string PersistenceId { get; } = persistenceId;

    /// <summary>The last sequence number found in the journal.</summary>
    public long FoundSequenceNr { get; } = found;
}

/// <summary>
/// A stored event or snapshot is incomplete or can't be deserialized. Recovery or the query fails, because skipping it would produce
/// incorrect state.
/// </summary>
public sealed class UnreadableRecordException(string persistenceId, long sequenceNr, string what, Exception? cause = null) : Exception(
    $"Failed to read {what} {sequenceNr} of '{persistenceId}': {cause?.Message ?? "part of it is missing."}", cause)
{
    public string PersistenceId { get; } = persistenceId;

    public long SequenceNr { get; } = sequenceNr;
}
