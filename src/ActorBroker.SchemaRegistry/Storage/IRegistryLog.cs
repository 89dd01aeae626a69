using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.SchemaRegistry.State;

namespace ActorBroker.SchemaRegistry.Storage;

/// <summary>The registry's state together with the part of the log that it reflects.</summary>
/// <param name="Topic">None if the topic doesn't exist.</param>
/// <param name="End">The offset after the last record that was read.</param>
/// <param name="Epoch">The leader epoch of that record, by which the leader detects that the log was truncated.</param>
internal sealed record Snapshot(RegistryState State, TopicId Topic, Offset End, Epoch Epoch)
{
    public static readonly Snapshot Empty = new(RegistryState.Empty, TopicId.None, Offset.Zero, Epoch.None);
}

/// <summary>The log that all brokers' registries share. Each asynchronous method makes one attempt, and throws if that fails.
/// </summary>
internal interface IRegistryLog
{
    /// <summary>True if this broker knows, without asking another, that the snapshot contains every acknowledged record.</summary>
    bool IsComplete(Snapshot snapshot);

    /// <summary>Returns a snapshot that contains every record that was acknowledged before this call. Calls must not overlap.</summary>
    Task<Snapshot> CatchUpAsync(Snapshot from, CancellationToken cancellation);

    /// <summary>Returns when the log has probably grown beyond a snapshot, or after a while.</summary>
    Task WaitForChangeAsync(Snapshot known, CancellationToken cancellation);

    /// <summary>Appends the records atomically, but only if the log still ends where the snapshot does.</summary>
    /// <returns>False if nothing was appended. After an exception, the records may or may not have been appended.</returns>
    Task<bool> TryAppendAsync(Snapshot expected, ImmutableArray<RegistryRecord> records, CancellationToken cancellation);
}
