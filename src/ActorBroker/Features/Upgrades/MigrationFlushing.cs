using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Makes all brokers flush each write while an <see cref="OldPosition"/> is marked. Otherwise a power failure could lose a new
/// position after the old one was deleted.</summary>
internal sealed class MigrationFlushing : IControllerRules
{
    private const string FlushKey = "log.flush.interval.messages";

    /// <summary>Holds the operator's value of <see cref="FlushKey"/> during the migration. It is empty if there was none.</summary>
    private const string SavedKey = "migration.saved." + FlushKey;

    public static IEnumerable<MetadataEvent> Begin(MetadataImage image) => OldPosition.MarkedIn(image).Any()
        ? [Change(flush: "1", saved: image.ConfigsOf(ConfigResource.AllBrokers).GetValueOrDefault(FlushKey, ""))]
        : [];

    /// <summary>Restores the operator's value together with the removal of the last mark.</summary>
    public Decision After(ClusterState state, Decision decision, ControllerPolicy policy)
    {
        if (!state.Image.ConfigsOf(ConfigResource.AllBrokers).TryGetValue(SavedKey, out var saved)
            || !decision.Events.Any(change => change is ConfigChanged)) return decision;
        var after = decision.Events.Aggregate(state.Image, (image, change) => image.Apply(change));
        return OldPosition.MarkedIn(after).Any()
            ? decision
            : decision with { Events = decision.Events.Add(Change(flush: saved.Length > 0 ? saved : null, saved: null)) };
    }

    private static ConfigChanged Change(string? flush, string? saved) =>
        new(ConfigResource.AllBrokers, ImmutableSortedDictionary<string, string?>.Empty.Add(FlushKey, flush).Add(SavedKey, saved));
}
