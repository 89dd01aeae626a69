using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Converts queues whose topics had no kind, and whose priorities were accepted but ignored.</summary>
internal static class OldQueues
{
    private const string MaxPriority = "x-max-priority=";

    /// <summary>Gives the queue the priorities that its client has declared.</summary>
    public static QueueDeclared Declare(QueueImage queue)
    {
        var argument = Array.Find(queue.Declaration.Split('&'), each => each.StartsWith(MaxPriority, StringComparison.Ordinal));
        var settings = queue.IsQuorum() ? queue.Settings with { HasHighPriority = true }
            : argument is null ? queue.Settings
            : queue.Settings with { MaxPriority = int.Parse(argument.AsSpan(MaxPriority.Length), CultureInfo.InvariantCulture) };
        return new(queue with { Settings = settings });
    }

    /// <returns>No events unless the topic belongs to a queue.</returns>
    public static IEnumerable<MetadataEvent> Convert(MetadataImage image, TopicImage topic) =>
        image.Queue(topic.Name) is { IsDurable: true } queue
            ? [.. OldTopics.SetRole(image, topic, new(TopicKind.Queue, queue.Name)), OldPosition.OfQueue(topic).Mark()]
            : [];
}
