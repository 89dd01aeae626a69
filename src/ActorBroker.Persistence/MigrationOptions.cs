namespace ActorBroker.Persistence;

/// <summary>
/// The plugins and settings of a <see cref="JournalMigration"/>. A plugin's ID is the path of its section in the configuration.
/// </summary>
public sealed record MigrationOptions
{
    /// <summary>The other journal, such as <c>akka.persistence.journal.sql</c>.</summary>
    public required string JournalId { get; init; }

    /// <summary>
    /// The other journal's queries, such as <c>akka.persistence.query.journal.sql</c>. They must include <c>CurrentPersistenceIds</c> and
    /// <c>CurrentEventsByPersistenceId</c>. Without <c>CurrentAllEvents</c>, an import copies one entity at a time.
    /// </summary>
    public required string ReadJournalId { get; init; }

    /// <summary>The other snapshot store, such as <c>akka.persistence.snapshot-store.sql</c>, or null to skip snapshots.</summary>
    public required string? SnapshotStoreId { get; init; }

    public string ActorBrokerJournalId { get; init; } = ActorBrokerPersistence.JournalId;

    public string ActorBrokerSnapshotStoreId { get; init; } = ActorBrokerPersistence.SnapshotStoreId;

    /// <summary>Called about once per second and after each phase. Calls are never concurrent.</summary>
    public Action<MigrationProgress>? OnProgress { get; init; }

    /// <summary>Event metadata that is allowed to differ in the target, for plugins that can't store it.</summary>
    public EventMetadata IgnoredMetadata { get; init; }

    /// <summary>
    /// Decides whether two events or snapshots match. If it is null, they match if <see cref="object.Equals(object)"/> returns true, or if
    /// the serializers of both plugins each write the same bytes for them. Set it if a type has no value equality, and its serializer is
    /// not deterministic or is no longer the one that stored it.
    /// </summary>
    public IEqualityComparer<object>? PayloadComparer { get; init; }

    /// <summary>
    /// Allows a run to delete target snapshots when the source has no snapshots at all, has none for an entity whose first events were
    /// deleted, or has only an older one. By default, these cases fail the run because they suggest the wrong snapshot store or a diverged
    /// target.
    /// </summary>
    public bool AllowSnapshotLoss { get; init; }

    /// <summary>The number of an entity's events that are compared at a time, from 1 to 10,000. The default is 100. A run holds up to about
    /// 50 times as many events in memory, besides the plugins' own buffers, so lower it if events are large.</summary>
    public int PageSize { get; init; } = 100;

    /// <summary>How long a plugin may take for one request, or for the next results of a query. The default is 5 minutes.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);
}

/// <summary>What a journal stores about an event besides its sequence number and payload.</summary>
[Flags]
public enum EventMetadata
{
    None = 0,
    Timestamp = 1,

    /// <summary>The manifest of an event adapter. Akka.Persistence.Sql does not store it.</summary>
    Manifest = 2,
    Tags = 4,
}
