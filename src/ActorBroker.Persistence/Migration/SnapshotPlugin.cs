using Akka.Actor;
using Akka.Persistence;

namespace ActorBroker.Persistence.Migration;

/// <summary>Loads, saves and deletes snapshots in any snapshot store.</summary>
/// <param name="reader">The instance of the store that loads.</param>
/// <param name="writer">The instance that saves and deletes. In an import, only this one may change the configs of the topic.</param>
internal sealed class SnapshotPlugin(IActorRef reader, IActorRef writer, PluginCalls calls)
{
    /// <returns>The entity's latest snapshot, or null.</returns>
    public async Task<SelectedSnapshot?> LoadAsync(string id) =>
        (await AskAsync<LoadSnapshotResult>(id, new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue))).Snapshot;

    public Task SaveAsync(SelectedSnapshot snapshot) =>
        AskAsync<SaveSnapshotSuccess>(snapshot.Metadata.PersistenceId, new SaveSnapshot(snapshot.Metadata, snapshot.Snapshot));

    public Task DeleteAllAsync(string id) =>
        AskAsync<DeleteSnapshotsSuccess>(id, new DeleteSnapshots(id, SnapshotSelectionCriteria.Latest));

    public Task DeleteBeforeAsync(string id, long sequenceNr) =>
        AskAsync<DeleteSnapshotsSuccess>(id, new DeleteSnapshots(id, new SnapshotSelectionCriteria(sequenceNr - 1)));

    private async Task<T> AskAsync<T>(string id, object request)
    {
        var store = request is LoadSnapshot ? reader : writer;
        var response = await calls.AskAsync(store, _ => request);
        if (response is T success) return success;
        var cause = (response as LoadSnapshotFailed)?.Cause ?? (response as SaveSnapshotFailure)?.Cause
            ?? (response as DeleteSnapshotsFailure)?.Cause;
        throw new IOException($"{request.GetType().Name} of '{id}' failed in '{store.Path.Name}': {cause?.Message ?? response}", cause);
    }
}
