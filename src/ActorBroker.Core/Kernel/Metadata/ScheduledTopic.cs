using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>The internal topic in which the records of a topic with <c>delivery.delay.ms</c> wait. It has the same partitions.</summary>
internal static class ScheduledTopic
{
    /// <summary>A record waits at most 366 days.</summary>
    public const long LongestDelayMs = 366L * 24 * 3600 * 1000;

    private const string Prefix = "__scheduled_";

    /// <summary>The name contains the topic's id, so that a new topic with the same name never gets the records of a deleted
    /// topic.</summary>
    public static string NameOf(TopicId topic) => Prefix + topic;

    /// <summary>The id must be new, and follow from the topic alone. Ids of topics are random, so no other topic has this id.</summary>
    public static TopicId IdOf(TopicId topic) => new(topic.Value ^ 1);

    public static bool Is(string name) => TryParse(name, out _);

    /// <param name="topic">The topic whose records wait there.</param>
    public static bool TryParse(string name, out TopicId topic)
    {
        topic = default;
        return name.StartsWith(Prefix, StringComparison.Ordinal) && TopicId.TryParse(name.AsSpan(Prefix.Length), out topic);
    }
}
