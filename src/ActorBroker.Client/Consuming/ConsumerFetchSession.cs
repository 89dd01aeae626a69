using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>A consumer's fetch session with one leader (KIP-227): a request names only the partitions that have changed, so the broker
/// has no work for idle ones. Not thread-safe; a leader has one request at a time.</summary>
internal sealed class ConsumerFetchSession
{
    /// <summary>A broker has few sessions, and fewer partitions than these cost it less than the rest of a request.</summary>
    public const int MinPartitions = 32;

    /// <summary>The partitions of the session, as the leader knows them.</summary>
    private readonly Dictionary<TopicPartition, (AssignedPartition Owner, FetchRequest.Partition Asked)> _sent = [];
    private int _id;

    /// <summary>The session epoch of the next request. 0 asks for a new session, which replaces that of <see cref="_id"/>.</summary>
    private int _epoch;

    /// <summary>Returns the request for these partitions. Unless <see cref="Responded"/> follows, the next request is a full one.</summary>
    public FetchRequest ToRequest(FetchTargets targets, ConsumerOptions options)
    {
        var full = targets.ToRequest(options);
        if (_id == 0 && targets.Count < MinPartitions) return full;
        // A partition that was assigned again needs its high watermark, which the leader would not repeat.
        var isFull = _epoch == 0 || targets.Any(each => _sent.TryGetValue(each.Id, out var sent) && sent.Owner != each);
        if (isFull) _sent.Clear();
        using var owners = targets.GetEnumerator();
        var changed = Array.ConvertAll(full.Topics, topic => topic with { Partitions = Array.FindAll(topic.Partitions, Update) });
        var request = full with
        {
            SessionId = _id,
            SessionEpoch = isFull ? 0 : _epoch,
            Topics = Array.FindAll(changed, static topic => topic.Partitions.Length > 0),
            ForgottenTopicsData = _sent.Count == targets.Count ? [] : Forget([.. _sent.Keys.Except(targets.Select(each => each.Id))]),
        };
        _epoch = 0;
        return request;

        bool Update(FetchRequest.Partition asked)
        {
            owners.MoveNext();
            if (_sent.TryGetValue(owners.Current.Id, out var sent) && sent.Asked == asked) return false;
            _sent[owners.Current.Id] = (owners.Current, asked);
            return true;
        }
    }

    /// <returns>False if the leader has lost the session, so that the consumer must only fetch again.</returns>
    public bool Responded(FetchRequest request, FetchResponse response)
    {
        if (response.ErrorCode == ErrorCode.None && (_id = response.SessionId) != 0)
            _epoch = request.SessionEpoch == int.MaxValue ? 1 : request.SessionEpoch + 1;
        return request.SessionEpoch <= 0
            || response.ErrorCode is not (ErrorCode.FetchSessionIdNotFound or ErrorCode.InvalidFetchSessionEpoch);
    }

    private FetchRequest.ForgottenTopic[] Forget(TopicPartition[] partitions)
    {
        foreach (var partition in partitions) _sent.Remove(partition);
        return
        [
            .. partitions.GroupBy(
                each => each.Topic, each => each.Partition,
                (topic, indexes) => new FetchRequest.ForgottenTopic(topic, TopicId.None, [.. indexes])),
        ];
    }
}
