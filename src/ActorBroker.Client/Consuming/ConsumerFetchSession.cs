using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>Makes a consumer's requests to one leader. Many partitions get a fetch session, so that the broker has no work for idle ones.
/// Not thread-safe; a leader has one request at a time.</summary>
/// <remarks>Known gap: a consumer that stops does not end its session. The broker evicts it when it needs the slot.</remarks>
internal sealed class ConsumerFetchSession
{
    /// <summary>Below this number of partitions a session saves little, and a broker has few slots for sessions.</summary>
    public const int MinPartitions = 32;

    private readonly FetchSessionHandler<AssignedPartition> _session = new();
    private bool _isUnanswered;

    /// <summary>Returns the request for these partitions. Unless <see cref="Responded"/> follows, the next request is a full one.</summary>
    public FetchRequest ToRequest(FetchTargets targets, ConsumerOptions options)
    {
        if (_session.Id == 0 && targets.Count < MinPartitions) return targets.ToRequest(targets.Asked(options), options);
        AssignedPartition[] gone = [.. _session.Partitions.Where(each => Find(each) != each)];
        // A partition that was assigned again needs its high watermark, which the leader would not repeat.
        if (_isUnanswered || Array.Exists(gone, each => Find(each) is not null)) _session.Reset();
        _isUnanswered = true;
        foreach (var partition in gone) _session.Omit(partition);
        foreach (var (partition, asked) in targets.Asked(options)) _session.Fetch(partition, asked);
        return targets.ToRequest(_session.Changed, options) with
        {
            SessionId = _session.Id,
            SessionEpoch = _session.Epoch,
            ForgottenTopicsData =
            [
                .. _session.Forgotten.GroupBy(
                    each => each.Id.Topic, each => each.Id.Partition,
                    (topic, indexes) => new FetchRequest.ForgottenTopic(
                        targets.TopicId.IsNone ? topic : "", targets.TopicId, [.. indexes])),
            ],
        };

        AssignedPartition? Find(AssignedPartition partition) => targets.Find(partition.Id.Topic, partition.Id.Partition)?.Partition;
    }

    /// <returns>False if the leader has lost the session, which is no error for the consumer. The caller handles other errors.</returns>
    public bool Responded(FetchResponse response)
    {
        if (response.ErrorCode != ErrorCode.None) return !_session.IsLost(response.ErrorCode);
        _isUnanswered = false;
        _session.Responded(response.SessionId);
        return true;
    }
}
