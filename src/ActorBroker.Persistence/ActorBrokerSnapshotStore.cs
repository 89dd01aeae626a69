using ActorBroker.Persistence.Snapshots;
using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;

namespace ActorBroker.Persistence;

/// <summary>
/// An Akka.Persistence snapshot store backed by a compacted topic with a key index. A snapshot may be larger than a record. Akka starts the
/// store; <see cref="ActorBrokerPersistence.SnapshotStoreId"/> is its configuration section.
/// </summary>
public sealed class ActorBrokerSnapshotStore : SnapshotStore
{
    private readonly ExtendedActorSystem _system = (ExtendedActorSystem)Context.System;
    private readonly OneAtATime _operations = new();
    private readonly KeyedTopic _topic;
    private readonly SnapshotLog _snapshots;
    private readonly string? _serializer;
    private readonly int _limit;

    /// <param name="config">The plugin's configuration section.</param>
    public ActorBrokerSnapshotStore(Config config)
    {
        _topic = ActorBrokerPersistence.TopicOf(_system, PluginTopic.OfSnapshots(config));
        _snapshots = new(_topic);
        _serializer = PluginSection.Check(
            _system, config, ActorBrokerPersistence.SnapshotStoreId, "akka.persistence.snapshot-store-plugin-fallback");
        _limit = config.GetInt("max-snapshots-per-id", 1000) is >= 1 and <= 10_000 and var limit
            ? limit
            : throw new ConfigurationException(
                $"{ActorBrokerPersistence.SnapshotStoreId}: max-snapshots-per-id must be between 1 and 10000.");
    }

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        _topic.CheckHealthAsync(cancellationToken);

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var found = await _operations.RunAsync(
            persistenceId, () => _snapshots.LoadAsync(persistenceId, entry => Matches(criteria, entry), cancellationToken));
        if (found is not var (entry, payload)) return null;
        return new(
            new(persistenceId, entry.SequenceNr, entry.Timestamp),
            payload.Deserialize(_system, persistenceId, entry.SequenceNr, "snapshot"));
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var id = metadata.PersistenceId;
        var payload = Payload.Of(_system, snapshot, _serializer);
        await ChangeAsync(id, () => _snapshots.SaveAsync(id, metadata.SequenceNr, metadata.Timestamp, payload, _limit, cancellationToken));
    }

    /// <summary>Deletes the snapshot with the given sequence number. If a timestamp is specified, a newer snapshot is kept.</summary>
    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken) => DeleteAsync(
        metadata.PersistenceId,
        new(metadata.SequenceNr, metadata.Timestamp == DateTime.MinValue ? DateTime.MaxValue : metadata.Timestamp, metadata.SequenceNr),
        cancellationToken);

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        ChangeAsync(persistenceId, () => _snapshots.DeleteAsync(persistenceId, entry => Matches(criteria, entry), cancellationToken));

    private static bool Matches(SnapshotSelectionCriteria criteria, CatalogEntry entry) =>
        entry.SequenceNr >= criteria.MinSequenceNr && entry.SequenceNr <= criteria.MaxSequenceNr
        && entry.Timestamp >= (criteria.MinTimestamp ?? DateTime.MinValue) && entry.Timestamp <= criteria.MaxTimeStamp;

    private Task<bool> ChangeAsync(string persistenceId, Func<Task> change) => _operations.RunAsync(persistenceId, async () =>
    {
        await change();
        return true;
    });
}
