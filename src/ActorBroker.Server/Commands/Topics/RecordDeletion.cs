using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Commands;

/// <summary>The offsets that <c>topics delete-records</c> removes from one partition.</summary>
/// <param name="Start">The log start offset before the deletion.</param>
/// <param name="NewStart">The first offset that stays. It is not below <paramref name="Start"/>.</param>
internal sealed record RecordDeletion(TopicPartition Partition, Offset Start, Offset NewStart)
{
    /// <summary>The number of offsets, which includes those of transaction markers and of aborted or compacted records.</summary>
    public long Records => NewStart - Start;

    /// <summary>Checks that a topic allows the deletion, because the broker's response has no field for the reason.</summary>
    /// <exception cref="InvalidDataException">The topic's kind or cleanup policy does not allow it.</exception>
    public static async Task CheckTopicAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var described = await new TopicAdmin(client).RequireAsync(topic, cancellation);
        if (ManagedTopics.ProblemWith(described, TopicOperation.DeleteRecords) is { } problem) throw new InvalidDataException(problem);
        var configs = await TopicLookup.ConfigsOfAsync(client, topic, cancellation);
        if (configs?.GetValueOrDefault("cleanup.policy") is { } policy && policy.Contains("compact", StringComparison.Ordinal)
            && !policy.Contains("delete", StringComparison.Ordinal))
            throw new InvalidDataException(
                $"Topic '{topic}' has cleanup.policy={policy}, so its oldest records may hold the only values for their keys. Delete keys "
                + "with tombstones, or set cleanup.policy=compact,delete");
    }

    /// <summary>Returns the logs up to their high watermarks, which is the limit for a deletion.</summary>
    public static Task<TopicRange> LogsAsync(KafkaClient client, List<TopicPartition> partitions, CancellationToken cancellation) =>
        TopicRange.OfAsync(client, partitions, new() { IsolationLevel = IsolationLevel.ReadUncommitted }, cancellation);

    /// <param name="before">The first offset to keep in each partition, or <see cref="Offset.None"/> to keep no record.</param>
    /// <exception cref="InvalidDataException">An offset is beyond the end. It may be a typo, so nothing is deleted.</exception>
    public static List<RecordDeletion> Plan(TopicRange logs, Dictionary<TopicPartition, Offset> before)
    {
        List<RecordDeletion> plan = [];
        foreach (var (partition, offset) in before.OrderBy(b => b.Key.Topic, StringComparer.Ordinal).ThenBy(b => b.Key.Partition))
        {
            var start = logs.Starts[partition];
            var end = logs.Ends[partition];
            if (offset > end)
                throw new InvalidDataException(
                    $"Offset {offset} is beyond the end of partition '{partition}' (offset {end}). No records were deleted");
            plan.Add(new(partition, start, Offset.Max(start, offset.IsNone ? end : offset)));
        }

        return plan;
    }

    /// <summary>Counts the deleted records that a reader has not reached.</summary>
    /// <param name="position">The reader's next offset, or null if it has none in this partition.</param>
    public long UnreadAt(Offset? position) => Math.Max(0, NewStart - Offset.Max(Start, position ?? Start));
}
