using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Reading.Handlers;

/// <summary>A fetch session of one client (KIP-227): a request names only partitions that change, and a response has only partitions with
/// changes. Not thread-safe; <see cref="FetchSessions"/> and <see cref="FetchPlan"/> lock its <see cref="Gate"/>.</summary>
internal sealed class FetchSession(int id, bool isById, string tenant)
{
    private readonly Dictionary<(string Name, TopicId Id, int Index), LinkedListNode<SessionPartition>> _byKey = [];

    /// <summary>The partitions in the order of reading. A partition that got records moves to the end, because the response has a
    /// limit.</summary>
    private readonly LinkedList<SessionPartition> _order = [];

    private SessionPartition[]? _parts;

    public Lock Gate { get; } = new();

    public int Id { get; } = id;

    /// <inheritdoc cref="RequestContext.Tenant"/>
    public string Tenant { get; } = tenant;

    /// <summary>True if the requests of the session name topics by their ids.</summary>
    public bool IsById { get; } = isById;

    /// <summary>The session epoch of the next request.</summary>
    public int NextEpoch { get; private set; } = 1;

    /// <summary>The timestamp of the last request. The lock of <see cref="FetchSessions"/> guards it.</summary>
    public long LastUsed { get; set; }

    public void Advance() => NextEpoch = NextEpoch == int.MaxValue ? 1 : NextEpoch + 1;

    /// <summary>Adds partitions, or changes their fetch offsets.</summary>
    public void Update(FetchRequest.Topic[] topics)
    {
        foreach (var topic in topics)
            foreach (var requested in topic.Partitions)
            {
                var key = (topic.Name, topic.TopicId, requested.Index);
                if (_byKey.TryGetValue(key, out var known)) known.Value.Change(requested);
                else _byKey.Add(key, _order.AddLast(new SessionPartition(topic.Name, topic.TopicId) { Request = requested }));
            }
        if (topics.Length > 0) _parts = null;
    }

    public void Forget(FetchRequest.ForgottenTopic[] topics)
    {
        foreach (var topic in topics)
            foreach (var index in topic.Partitions)
                if (_byKey.Remove((topic.Name, topic.TopicId, index), out var node)) _order.Remove(node);
        if (topics.Length > 0) _parts = null;
    }

    public SessionPartition[] Parts => _parts ??= [.. _order];

    public void MoveToEnd(SessionPartition partition)
    {
        if (!_byKey.TryGetValue((partition.Topic, partition.TopicId, partition.Request.Index), out var node)) return;
        _order.Remove(node);
        _order.AddLast(node);
        _parts = null;
    }
}

/// <summary>A partition of a fetch session, and the last values in a response.</summary>
internal sealed class SessionPartition(string topic, TopicId topicId)
{
    public string Topic { get; } = topic;

    public TopicId TopicId { get; } = topicId;

    public FetchRequest.Partition Request { get; set; }

    private Offset _highWatermark = new(long.MinValue);
    private Offset _logStart = new(long.MinValue);
    private CompactionBounds _compaction;

    /// <summary>Stores the partition's next request. A follower forgets the bounds of compaction when a leader epoch begins.</summary>
    public void Change(in FetchRequest.Partition request)
    {
        if (request.CurrentLeaderEpoch != Request.CurrentLeaderEpoch) _compaction = default;
        Request = request;
    }

    /// <summary>Returns whether the client needs this partition's response. If so, the session counts the response as sent.</summary>
    public bool HasNews(in FetchResponse.PartitionHead head, int bytes)
    {
        var hasNews = bytes > 0 || head.ErrorCode != ErrorCode.None || head.HighWatermark != _highWatermark
            || head.LogStartOffset != _logStart || head.DivergingEpoch.HasValue || !head.PreferredReadReplica.IsNone
            || head.Compaction != _compaction;
        _compaction = head.Compaction;
        // After an error, the client needs the next response that has no error.
        (_highWatermark, _logStart) = head.ErrorCode == ErrorCode.None
            ? (head.HighWatermark, head.LogStartOffset)
            : (new(long.MinValue), new(long.MinValue));
        return hasNews;
    }
}
