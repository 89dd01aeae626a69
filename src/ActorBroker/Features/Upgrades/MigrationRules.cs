using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>The controller's rules while an <see cref="OldPosition"/> is marked. All brokers flush each write, because a power failure
/// could otherwise lose a new position after the old one was deleted.</summary>
internal sealed class MigrationRules : IControllerRules
{
    private static readonly FlushConfig OfCluster = new(ConfigResource.AllBrokers);

    public static IEnumerable<MetadataEvent> Begin(MetadataImage image) => OldPosition.MarkedIn(image).Any()
        ? image.Configs.Keys.Where(OverridesCluster).Select(resource => new FlushConfig(resource))
            .Where(config => config.ValueIn(image) is not null).OrderBy(config => config.SavedKey, StringComparer.Ordinal)
            .Prepend(OfCluster).SelectMany(config => config.Set("1", saved: config.ValueIn(image) ?? ""))
        : [];

    /// <summary>A recovery point would lack the positions that have not moved yet.</summary>
    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy) =>
        command is ControllerCommand.ChangeBackup && IsMigrating(state.Image)
            ? new([], new ControllerCommand.BackupCommand.Answer(new(
                ErrorCode.PolicyViolation,
                "The data of an earlier release is still being migrated. Check that all brokers are running, and then try again.")))
            : null;

    /// <summary>Restores the operator's values together with the removal of the last mark.</summary>
    public Decision After(ClusterState state, Decision decision, ControllerPolicy policy)
    {
        if (!IsMigrating(state.Image) || !decision.Events.Any(change => change is ConfigChanged)) return decision;
        var after = decision.Events.Aggregate(state.Image, (image, change) => image.Apply(change));
        if (OldPosition.MarkedIn(after).Any()) return decision;
        var events = decision.Events;
        foreach (var (key, saved) in state.Image.ConfigsOf(ConfigResource.AllBrokers))
        {
            if (FlushConfig.SavedAs(key) is not { } config) continue;
            // A value that the operator has set in the meantime stays.
            var current = config.ValueIn(after);
            events = events.AddRange(config.Set(current != "1" ? current : saved.Length > 0 ? saved : null, saved: null));
        }
        return decision with { Events = events };
    }

    private static bool IsMigrating(MetadataImage image) => image.ConfigsOf(ConfigResource.AllBrokers).ContainsKey(OfCluster.SavedKey);

    private static bool OverridesCluster(ConfigResource resource) => resource
        is { Type: ConfigResourceType.Broker, Name.Length: > 0 }
        or { Type: ConfigResourceType.Topic, Name: TopicImage.ShareGroupState or TopicImage.ConsumerOffsets };

    /// <summary>The config that decides how often the logs of a broker or topic are flushed.</summary>
    private sealed record FlushConfig(ConfigResource Resource)
    {
        private const string Saved = "migration.saved.", OfBrokers = "log.flush.interval.messages", OfTopics = "flush.messages";

        /// <summary>The cluster-wide config that holds the operator's value during the migration. It is empty if there was none.</summary>
        public string SavedKey => Resource.Name.Length == 0 ? Saved + Key : $"{Saved}{Key}@{Resource.Name}";

        private string Key => Resource.Type == ConfigResourceType.Topic ? OfTopics : OfBrokers;

        public static FlushConfig? SavedAs(string key) => key.Split('@') switch
        {
            [Saved + OfBrokers] => OfCluster,
            [Saved + OfBrokers, var broker] => new(new ConfigResource(ConfigResourceType.Broker, broker)),
            [Saved + OfTopics, var topic] => new(ConfigResource.Topic(topic)),
            _ => null,
        };

        public string? ValueIn(MetadataImage image) => image.ConfigsOf(Resource).GetValueOrDefault(Key);

        public MetadataEvent[] Set(string? value, string? saved) =>
            [Change(Resource, Key, value), Change(ConfigResource.AllBrokers, SavedKey, saved)];

        private static ConfigChanged Change(ConfigResource resource, string key, string? value) =>
            new(resource, ImmutableSortedDictionary<string, string?>.Empty.Add(key, value));
    }
}
