using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Converts the metadata of a journal that was written below <see cref="Converted"/>. Those releases had no topic kinds, and kept
/// the definitions of exchanges and sinks in topic configs.</summary>
/// <remarks>The conversion is pure and writes nothing. Each controller repeats it with the same result until a snapshot replaces the old
/// events, so a broker can be killed at any point.</remarks>
internal static class JournalUpgrade
{
    /// <summary>The first level with today's events. The controller raises it before it admits a broker.</summary>
    private const MetadataVersion Converted = (MetadataVersion)6;

    /// <summary>Replaces the old events with a snapshot of the same version. Returns the same instance if there are none.</summary>
    public static JournalContent Apply(JournalContent journal)
    {
        var stored = journal.Snapshot ?? new ClusterSnapshot(0, []);
        if (stored.Events.Any(EndsOldFormat)) return journal;
        var count = journal.Events.TakeWhile(change => !EndsOldFormat(change)).Count();
        ImmutableArray<MetadataEvent> old = [.. stored.Events, .. journal.Events[..count]];
        // A new cluster records its level before its first broker.
        if (!old.Any(change => change is BrokerRegistered)) return journal;

        var state = Convert(old, ClusterState.Empty with { FirstEpoch = stored.FirstEpoch });
        return new(ClusterSnapshot.Of(state) with { Version = stored.Version + count }, journal.Events[count..]);
    }

    private static bool EndsOldFormat(MetadataEvent change) => change is MetadataVersionRaised { Level: >= Converted };

    private static ClusterState Convert(ImmutableArray<MetadataEvent> old, ClusterState state)
    {
        var exchanges = new OldExchanges();
        foreach (var change in old)
        {
            exchanges.Replay(state.Image, change);
            if (change is not BindingChanged) state = state.Apply(change is QueueDeclared(var queue) ? OldQueues.Declare(queue) : change);
        }

        var image = state.Image;
        var topics = image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal).ToList();
        MetadataEvent[] changes =
        [
            .. topics.SelectMany(topic => OldQueues.Convert(image, topic)),
            .. exchanges.Convert(image, topics),
            .. topics.SelectMany(topic => OldSinks.Convert(topic, image.ConfigsOf(ConfigResource.Topic(topic.Name)))),
            new MetadataVersionRaised(Converted),
        ];
        state = With(state, changes);
        return With(state, MigrationRules.Begin(state.Image));
    }

    private static ClusterState With(ClusterState state, IEnumerable<MetadataEvent> changes) =>
        changes.Aggregate(state, (before, change) => before.Apply(change));
}
