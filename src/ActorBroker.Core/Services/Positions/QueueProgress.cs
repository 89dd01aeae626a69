using System.Collections.Immutable;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Positions;

/// <summary>The finished messages in the stored position of a queue, for the compaction of its log.</summary>
/// <param name="Epoch">The leader epoch of the log to which the offsets refer.</param>
/// <param name="Start">All messages before this offset are finished.</param>
/// <param name="Ranges">Later ranges in the states Acknowledged and Passed, in ascending order.</param>
/// <param name="Readers">The offsets of the topic's other consumers at the queue's coordinator. It is empty if there are none.</param>
internal sealed record QueueProgress(
    TopicId Topic, Epoch Epoch, Offset Start, ImmutableArray<StoredRange> Ranges, ImmutableArray<ConsumedPartition> Readers)
{
    /// <summary>Returns the progress without the offsets from <paramref name="end"/> on.</summary>
    public QueueProgress Before(Offset end) => this with
    {
        Start = Offset.Min(Start, end),
        Ranges = [.. Ranges.Where(range => range.First < end).Select(range => range with { Last = Offset.Min(range.Last, end + -1) })],
    };
}

/// <summary>Combines the responses of all coordinators into the messages that neither their queue nor another consumer needs.</summary>
internal sealed class FinishedMessages
{
    private readonly Dictionary<TopicId, QueueProgress> _queues = [];

    /// <summary>The offsets of all consumers except the queues.</summary>
    private readonly ConsumedOffsets _readers = new();

    /// <summary>Adds the response of one coordinator.</summary>
    /// <param name="topics">The offsets of all its consumers, including queues.</param>
    public void Add(ImmutableArray<ConsumedTopic> topics, ImmutableArray<QueueProgress> queues)
    {
        foreach (var queue in queues)
        {
            _queues[queue.Topic] = queue;
            if (!queue.Readers.IsEmpty) _readers.Add(new(queue.Topic, queue.Readers));
        }

        var reported = queues.Select(static queue => queue.Topic).ToHashSet();
        foreach (var topic in topics)
            if (!reported.Contains(topic.Topic)) _readers.Add(topic);
    }

    /// <summary>The result is valid only after all coordinators have responded.</summary>
    /// <returns>Null if the queue has no finished message behind an unfinished one.</returns>
    public QueueProgress? Of(TopicId queue, Offset highWatermark) => _queues.GetValueOrDefault(queue)
        ?.Before(_readers.Contains(queue) ? _readers.Of(queue, partition: 0, highWatermark) : highWatermark);
}
