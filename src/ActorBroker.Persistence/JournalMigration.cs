using ActorBroker.Persistence.Migration;
using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Persistence;

/// <summary>Copies the events and each entity's latest snapshot between ActorBroker and another Akka.Persistence journal that supports
/// queries. Sequence numbers, timestamps, manifests, tags and deletions are preserved, and so is the order across entities if the source
/// has one and the target's topic has one partition. Events are copied as stored: the application's event adapters do not run.</summary>
/// <remarks>
/// A run keeps no state besides the target. It can be killed at any time, and the source may receive writes; the next run copies the rest.
/// Nothing else may write to the target. Use an actor system that has the application's serializers and plugin settings, but runs none of
/// its actors or queries. All persistence IDs are kept in memory.
/// </remarks>
public static class JournalMigration
{
    /// <summary>Copies another journal to ActorBroker, and verifies the copy.</summary>
    /// <param name="unlistedIds">Persistence IDs that the source's <c>CurrentPersistenceIds</c> query may omit. Akka.Persistence.Sql omits
    /// every entity whose events are all deleted, even if it has a snapshot, so read the IDs from its tables. Duplicates are
    /// harmless.</param>
    /// <returns>The totals of this run. Check <see cref="MigrationProgress.IsComplete"/>.</returns>
    /// <exception cref="JournalMismatchException">The target has diverged from the source, or did not store an exact copy.</exception>
    /// <exception cref="ConfigurationException">A plugin is not configured, or does not support queries by persistence ID, or the source's
    /// topic does not exist.</exception>
    /// <exception cref="InvalidOperationException">The source journal is empty, or the source snapshot store is empty but the target's is
    /// not. This usually indicates an incorrect address.</exception>
    /// <exception cref="IOException">A plugin failed to read or write. See the inner exception for details.</exception>
    /// <exception cref="TimeoutException">A plugin did not respond within <see cref="MigrationOptions.Timeout"/>.</exception>
    public static async Task<MigrationProgress> ImportAsync(
        ActorSystem system, MigrationOptions options, IEnumerable<string> unlistedIds, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(unlistedIds);
        var plugins = new MigrationPlugins((ExtendedActorSystem)system, options, cancellation);
        var other = await plugins.OtherAsync(TopicAccess.Read).ConfigureAwait(false);
        var run = new MigrationRun(other, plugins.ActorBroker(TopicAccess.Create), plugins.Comparer(), options, cancellation);
        return await run.RunAsync(unlistedIds).ConfigureAwait(false);
    }

    /// <summary>
    /// Copies ActorBroker's journal to another one, and verifies the copy. The target may be empty, or the journal that was originally
    /// imported.
    /// </summary>
    /// <inheritdoc cref="ImportAsync" path="/returns|/exception"/>
    public static async Task<MigrationProgress> ExportAsync(
        ActorSystem system, MigrationOptions options, CancellationToken cancellation = default)
    {
        var plugins = new MigrationPlugins((ExtendedActorSystem)system, options, cancellation);
        var other = await plugins.OtherAsync(TopicAccess.Configure).ConfigureAwait(false);
        var run = new MigrationRun(plugins.ActorBroker(TopicAccess.Read), other, plugins.Comparer(), options, cancellation);
        return await run.RunAsync(unlistedIds: []).ConfigureAwait(false);
    }
}

/// <summary>The migration target has diverged from the source, rather than merely falling behind it.</summary>
public sealed class JournalMismatchException(string persistenceId, string message) : Exception(message)
{
    public string PersistenceId { get; } = persistenceId;
}
