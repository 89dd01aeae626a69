using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>A fetch session of one client (KIP-227): a request names only partitions that change, and a response has only partitions with
/// changes. Thread-safe, because the client may continue the session on another connection.</summary>
/// <param name="isById">True if the requests of the session name topics by their ids.</param>
internal sealed class FetchSession(int id, bool isById, string tenant)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<FetchKey, FetchRequest.Partition> _partitions = [];
    private readonly bool _isById = isById;
    private int _nextEpoch;

    public int Id { get; } = id;

    /// <inheritdoc cref="ClientContext.Tenant"/>
    public string Tenant { get; } = tenant;

    /// <summary>The timestamp of the last request. The lock of <see cref="FetchSessions"/> guards it.</summary>
    public long LastUsed { get; set; }

    /// <summary>Adds and removes partitions, and changes their fetch offsets.</summary>
    /// <returns>The error of the whole request.</returns>
    public ErrorCode Apply(FetchRequest request, bool isById)
    {
        lock (_gate)
        {
            if (_nextEpoch != request.SessionEpoch) return ErrorCode.InvalidFetchSessionEpoch;
            if (_isById != isById) return ErrorCode.FetchSessionTopicIdError;
            _nextEpoch = FetchRequest.SessionEpochAfter(_nextEpoch);
            foreach (var topic in request.ForgottenTopicsData)
                foreach (var index in topic.Partitions) _partitions.Remove(new(topic.Name, topic.TopicId, index));
            foreach (var topic in request.Topics)
                foreach (var asked in topic.Partitions) _partitions[new(topic.Name, topic.TopicId, asked.Index)] = asked;
            return ErrorCode.None;
        }
    }

    /// <summary>Returns all partitions, as a request without a session would name them.</summary>
    public FetchRequest.Topic[] ToTopics()
    {
        lock (_gate)
            return
            [
                .. _partitions.GroupBy(
                    each => (each.Key.Topic, each.Key.TopicId), each => each.Value,
                    (topic, partitions) => new FetchRequest.Topic(topic.Topic, topic.TopicId, [.. partitions])),
            ];
    }
}
