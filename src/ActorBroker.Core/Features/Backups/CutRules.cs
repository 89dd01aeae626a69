using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Backups;

/// <summary>Decides in which order the log ends of a recovery point are read, and whether they fit together.</summary>
/// <remarks>Whoever moves records stores the output first and its position afterward. Reading the ends in the opposite order therefore
/// yields positions that may repeat some work, but never skip any.</remarks>
internal static class CutRules
{
    /// <summary>Returns the topics to back up, in groups whose ends must be read one after the other: positions, then delayed
    /// records and snapshots, then other records, and finally the schema registry.</summary>
    /// <remarks>The state of transactions isn't needed, because a restore aborts those that are open.</remarks>
    /// <param name="registry">The name of the schema registry's topic.</param>
    public static IEnumerable<IEnumerable<TopicImage>> Stages(MetadataImage image, string registry) =>
        TopicsOf(image).GroupBy(topic => StageOf(image, topic, registry)).OrderBy(stage => stage.Key);

    /// <summary>Returns the topics to back up, ordered by name.</summary>
    public static IEnumerable<TopicImage> TopicsOf(MetadataImage image) => image.Topics.Values
        .Where(topic => topic.Name is not TopicImage.TransactionState && !image.IsBeingRestored(topic.Name))
        .OrderBy(topic => topic.Name, StringComparer.Ordinal);

    /// <summary>Returns the topics whose log starts must be read before any end. Such a start is a position too: it passes a record once
    /// its result is stored, and that may be after the end of the result's log has been read.</summary>
    public static IEnumerable<TopicImage> ConsumedTopics(MetadataImage image) =>
        TopicsOf(image).Where(topic => !topic.IsInternal && IsTransient(image, topic.Name));

    /// <param name="earlier">The bounds of the <see cref="ConsumedTopics"/> before the first stage.</param>
    public static List<LogBounds> WithEarlierStarts(List<LogBounds> cut, List<LogBounds> earlier)
    {
        var starts = earlier.ToDictionary(bounds => bounds.Log, bounds => bounds.Start);
        return cut.ConvertAll(bounds =>
            starts.TryGetValue(bounds.Log, out var start) && start < bounds.Start ? bounds with { Start = start } : bounds);
    }

    /// <summary>Returns why the ends that were read with some metadata may be inconsistent, or null if they aren't. A new leader or a new
    /// partition could have accepted records that the ends don't include.</summary>
    /// <param name="after">The controller's metadata after the last end was read.</param>
    public static string? ProblemWith(MetadataImage before, MetadataImage after)
    {
        foreach (var (_, old, now) in after.TopicsChangedSince(before))
        {
            if (now is null || after.IsBeingRestored(now.Name)) continue;
            if (old is null || before.IsBeingRestored(now.Name)) return $"Topic '{now.Name}' has just been created.";
            if (!old.Partitions.Select(p => p.LeaderEpoch).SequenceEqual(now.Partitions.Select(p => p.LeaderEpoch)))
                return $"The partitions or leaders of topic '{now.Name}' have just changed.";
        }
        return null;
    }

    /// <summary>True if the broker deletes the topic's records as soon as they have been processed. It is then normal that no recovery
    /// point contains them.</summary>
    public static bool IsTransient(MetadataImage image, string topic) =>
        image.RoleOf(topic).Kind is TopicKind.Internal or TopicKind.DelayLog or TopicKind.Repartition
        || TopicConfigs.RetentionConsumed.Of(image, topic);

    /// <summary>A delayed record is marked as delivered after it is in its topic, and a snapshot is saved after its events. A record is
    /// produced after its schema is registered.</summary>
    private static int StageOf(MetadataImage image, TopicImage topic, string registry) =>
        topic.Name == registry ? 3
        : ScheduledTopic.Is(topic.Name) || image.RoleOf(topic.Name).Kind is TopicKind.Snapshots ? 1
        : topic.IsInternal ? 0
        : 2;
}
