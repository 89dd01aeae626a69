using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>The controller's rules while an <see cref="OldPosition"/> is marked. All brokers flush each write, because a power failure
/// could otherwise lose a new position after the old one was deleted.</summary>
internal sealed class MigrationRules : IControllerRules
{
    private const string FlushKey = "log.flush.interval.messages";

    /// <summary>Holds the operator's value of <see cref="FlushKey"/> during the migration. It is empty if there was none.</summary>
    private const string SavedKey = "migration.saved." + FlushKey;

    public static IEnumerable<MetadataEvent> Begin(MetadataImage image) => OldPosition.MarkedIn(image).Any()
        ? [Change(flush: "1", saved: image.ConfigsOf(ConfigResource.AllBrokers).GetValueOrDefault(FlushKey, ""))]
        : [];

    /// <summary>A recovery point would lack the positions that have not moved yet.</summary>
    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy) =>
        command is ControllerCommand.ChangeBackup && state.Image.ConfigsOf(ConfigResource.AllBrokers).ContainsKey(SavedKey)
            ? new([], new ControllerCommand.BackupCommand.Answer(new(
                ErrorCode.PolicyViolation,
                "The data of an earlier release is still being migrated. Check that all brokers are running, and then try again.")))
            : null;

    /// <summary>Restores the operator's value together with the removal of the last mark.</summary>
    public Decision After(ClusterState state, Decision decision, ControllerPolicy policy)
    {
        if (!state.Image.ConfigsOf(ConfigResource.AllBrokers).TryGetValue(SavedKey, out var saved)
            || !decision.Events.Any(change => change is ConfigChanged)) return decision;
        var after = decision.Events.Aggregate(state.Image, (image, change) => image.Apply(change));
        if (OldPosition.MarkedIn(after).Any()) return decision;
        // A value that the operator has set in the meantime stays.
        var current = after.ConfigsOf(ConfigResource.AllBrokers).GetValueOrDefault(FlushKey);
        var flush = current != "1" ? current : saved.Length > 0 ? saved : null;
        return decision with { Events = decision.Events.Add(Change(flush, saved: null)) };
    }

    private static ConfigChanged Change(string? flush, string? saved) =>
        new(ConfigResource.AllBrokers, ImmutableSortedDictionary<string, string?>.Empty.Add(FlushKey, flush).Add(SavedKey, saved));
}
