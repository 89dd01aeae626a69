using System.Collections.Concurrent;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Scheduling;

/// <summary>Counts the delayed records in the partitions that this broker leads, and limits them. Thread-safe.</summary>
/// <remarks>While fewer than the maximum wait, each topic may add records. Above it, only a topic that has less than its equal share may.
/// So one topic can't shut out the others, and all topics together have at most twice the maximum.</remarks>
/// <param name="max">The value of <c>scheduled.records.max</c>.</param>
internal sealed class WaitingRecords(int max)
{
    private readonly Lock _changes = new();

    /// <summary>Has each topic for which a scheduler runs on this broker.</summary>
    private readonly ConcurrentDictionary<TopicId, (int Schedulers, long Records)> _topics = new();
    private long _count;

    public long Count => Volatile.Read(ref _count);

    /// <summary>The number of waiting records in each internal topic that has any.</summary>
    public IEnumerable<(TopicId Topic, long Records)> ByTopic =>
        _topics.Where(static each => each.Value.Records > 0).Select(static each => (each.Key, each.Value.Records));

    /// <param name="topic">The internal topic in which the records wait.</param>
    /// <param name="schedulers">1 when a scheduler starts, and -1 when it stops.</param>
    /// <param name="records">The change of the number of records.</param>
    public void Add(TopicId topic, int schedulers, long records)
    {
        if (schedulers == 0 && records == 0) return;
        lock (_changes)
        {
            var before = _topics.GetValueOrDefault(topic);
            if (before.Schedulers + schedulers == 0) _topics.TryRemove(topic, out _);
            else _topics[topic] = (before.Schedulers + schedulers, before.Records + records);
            Volatile.Write(ref _count, _count + records);
        }
    }

    /// <summary>Returns the error for a further batch of the topic, or none if the batch may wait.</summary>
    public BatchError Admit(TopicId topic)
    {
        var all = Count;
        if (all < max) return default;
        var own = _topics.GetValueOrDefault(topic).Records;
        var topics = _topics.Count;
        return own * topics < max && all < 2L * max ? default : new(
            ErrorCode.PolicyViolation,
            $"Too many delayed records: {all} are pending on this broker ({own} for this topic), and scheduled.records.max is {max}.");
    }
}
