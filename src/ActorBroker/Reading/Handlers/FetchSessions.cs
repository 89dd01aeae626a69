using ActorBroker.Core.Security;
using ActorBroker.Kafka;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Reading.Handlers;

/// <summary>
/// The fetch sessions of all connections (KIP-227). Thread-safe. When this cache is full, it evicts an idle session, or a session of a user
/// who exceeds the per-user share. If it can evict neither, it creates no session, and the client continues to send full fetch requests.
/// </summary>
/// <param name="maxSessions">The value of <c>max.incremental.fetch.session.cache.slots</c>.</param>
/// <param name="random">Creates session ids. They are random, so that after a restart no client hits the session of another.</param>
internal sealed class FetchSessions(int maxSessions, TimeProvider time, Func<int> random)
{
    private const int None = 0, FullEpoch = 0, FinalEpoch = -1;

    /// <summary>The most partitions of a session without a replica on this broker. A client could otherwise add invented partitions
    /// forever.</summary>
    private const int MaxUnknownPartitions = 1000;

    /// <summary>This is Kafka's value, which has no config key.</summary>
    private static readonly TimeSpan EvictAfter = TimeSpan.FromMinutes(2);

    /// <summary>Guards <see cref="_sessions"/>, and not the sessions themselves: a follower's session may have thousands of partitions, and
    /// other clients must not wait for it.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<int, FetchSession> _sessions = [];
    private readonly SharedSlots<FetchSession> _slots = new(maxSessions);

    public int Count
    {
        get
        {
            lock (_gate) return _sessions.Count;
        }
    }

    /// <summary>Completes a request with the partitions of its session.</summary>
    /// <param name="tenant">See <see cref="RequestContext.Tenant"/>.</param>
    /// <returns>The error of the whole request.</returns>
    public ErrorCode Begin(FetchRequest request, bool isById, string tenant, out FetchPlan plan)
    {
        plan = FetchPlan.WithoutSession(request);
        if (request.SessionEpoch is FullEpoch or FinalEpoch)
        {
            if (request.SessionId == None && request.SessionEpoch == FinalEpoch) return ErrorCode.None;
            FetchSession? added;
            lock (_gate)
            {
                Remove(request.SessionId);
                added = request.SessionEpoch == FullEpoch ? TryAdd(isById, tenant) : null;
            }
            if (added is null) return ErrorCode.None;
            lock (added.Gate)
            {
                added.Update(request.Topics);
                plan = new FetchPlan(With(request, added.Parts), added, added.Parts, isFull: true);
            }
            return ErrorCode.None;
        }
        FetchSession? session;
        lock (_gate)
        {
            if (!_sessions.TryGetValue(request.SessionId, out session)) return ErrorCode.FetchSessionIdNotFound;
            session.LastUsed = time.GetTimestamp();
        }
        lock (session.Gate)
        {
            if (session.NextEpoch != request.SessionEpoch) return ErrorCode.InvalidFetchSessionEpoch;
            if (session.IsById != isById) return ErrorCode.FetchSessionTopicIdError;
            session.Advance();
            session.Forget(request.ForgottenTopicsData);
            session.Update(request.Topics);
            plan = new FetchPlan(With(request, session.Parts), session, session.Parts, isFull: false);
            return ErrorCode.None;
        }
    }

    /// <summary>Ends the session of a fetch if it has too many unknown partitions. The client then sends a full request.</summary>
    public void LimitUnknown(FetchPlan plan, ReadOnlySpan<PartitionFetch> parts)
    {
        if (plan.Session is null || parts.Length <= MaxUnknownPartitions) return;
        var unknown = 0;
        foreach (var part in parts)
            if (part.Replica is null) unknown++;
        if (unknown <= MaxUnknownPartitions) return;
        lock (_gate) Remove(plan.SessionId);
    }

    private FetchSession? TryAdd(bool isById, string tenant)
    {
        if (_slots.IsFull && !TryEvict(tenant)) return null;
        int id;
        do id = random() & int.MaxValue;
        while (id == None || _sessions.ContainsKey(id));
        var session = new FetchSession(id, isById, tenant) { LastUsed = time.GetTimestamp() };
        _sessions.Add(id, session);
        _slots.Add(tenant, session);
        return session;
    }

    private bool TryEvict(string tenant)
    {
        if (_sessions.Count == 0) return false;
        var oldest = _sessions.Values.MinBy(static session => session.LastUsed)!;
        var evicted = time.GetElapsedTime(oldest.LastUsed) > EvictAfter ? oldest : _slots.FindSurplus(tenant);
        if (evicted is not null) Remove(evicted.Id);
        return evicted is not null;
    }

    private void Remove(int id)
    {
        if (_sessions.Remove(id, out var session)) _slots.Remove(session.Tenant, session);
    }

    /// <summary>Returns the full request, as it would be without a session. It may name a topic several times.</summary>
    private static FetchRequest With(FetchRequest request, SessionPartition[] parts)
    {
        var topics = new List<FetchRequest.Topic>();
        for (var first = 0; first < parts.Length;)
        {
            var (topic, id, end) = (parts[first].Topic, parts[first].TopicId, first + 1);
            while (end < parts.Length && parts[end].TopicId == id && parts[end].Topic == topic) end++;
            var partitions = new FetchRequest.Partition[end - first];
            for (var i = 0; i < partitions.Length; i++) partitions[i] = parts[first + i].Request;
            topics.Add(new(topic, id, partitions));
            first = end;
        }
        return request with { Topics = [.. topics] };
    }
}

/// <summary>A Fetch request with all partitions of its session.</summary>
internal sealed class FetchPlan(FetchRequest request, FetchSession? session, SessionPartition[] parts, bool isFull)
{
    public FetchRequest Request { get; } = request;

    public FetchSession? Session { get; } = session;

    public int SessionId => Session?.Id ?? 0;

    /// <summary>The session's partitions, in the order of the request.</summary>
    public SessionPartition[] Parts { get; } = parts;

    /// <summary>True if the response has all partitions, including those without changes.</summary>
    public bool IsFull { get; } = isFull;

    /// <summary>Marks the parts that the response omits. Partitions with records are read last the next time.</summary>
    public void Select(ReadOnlySpan<PartitionFetch> parts)
    {
        if (Session is null) return;
        lock (Session.Gate)
        {
            for (var i = 0; i < parts.Length; i++)
            {
                parts[i].IsOmitted = !Parts[i].HasNews(parts[i].ToHead(), parts[i].Bytes) && !IsFull;
                if (parts[i].Bytes > 0) Session.MoveToEnd(Parts[i]);
            }
        }
    }

    public static FetchPlan WithoutSession(FetchRequest request) => new(request, null, [], isFull: true);
}
