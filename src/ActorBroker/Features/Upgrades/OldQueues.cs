using System.Globalization;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>Converts queues whose topics had no kind, and whose priorities were accepted but ignored.</summary>
internal static class OldQueues
{
    private const string MaxPriority = "x-max-priority=";

    /// <summary>Gives the queue the priorities that its client has declared. A quorum queue always has two, and loses the argument,
    /// because no client could declare it that way again.</summary>
    public static QueueDeclared Declare(QueueImage queue)
    {
        var arguments = queue.Declaration.Split('&');
        var argument = Array.Find(arguments, each => each.StartsWith(MaxPriority, StringComparison.Ordinal));
        if (queue.IsQuorum())
            return new(queue with
            {
                Settings = queue.Settings with { HasHighPriority = true },
                Declaration = string.Join('&', arguments.Where(each => each != argument)),
            });
        if (argument is null) return new(queue);
        var maxPriority = int.Parse(argument.AsSpan(MaxPriority.Length), CultureInfo.InvariantCulture);
        return new(queue with { Settings = queue.Settings with { MaxPriority = maxPriority } });
    }

    /// <returns>No events unless the topic belongs to a queue.</returns>
    public static IEnumerable<MetadataEvent> Convert(MetadataImage image, TopicImage topic) =>
        image.Queue(topic.Name) is { IsDurable: true } queue
            ? [.. OldTopics.SetRole(image, topic, new(TopicKind.Queue, queue.Name)), OldPosition.OfQueue(topic).Mark()]
            : [];
}
