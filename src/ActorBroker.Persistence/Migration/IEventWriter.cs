namespace ActorBroker.Persistence.Migration;

/// <summary>Consecutive events of one entity.</summary>
/// <param name="Previous">The entity's highest sequence number in the target before these events.</param>
internal sealed record EventRun(long Previous, List<MigratedEvent> Events)
{
    public string PersistenceId => Events[0].PersistenceId;
}

/// <summary>Appends events to the target of a migration. If the process is killed, each entity has a prefix of its events.</summary>
internal interface IEventWriter
{
    /// <summary>Appends the runs in their order. There is one call at a time.</summary>
    Task AppendAsync(List<EventRun> runs);

    /// <summary>Raises an entity's highest sequence number, and deletes all its events.</summary>
    Task SkipToAsync(string id, long highest);
}
