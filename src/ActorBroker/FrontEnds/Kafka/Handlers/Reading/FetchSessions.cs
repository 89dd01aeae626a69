using ActorBroker.Core.Security;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Kafka.Handlers.Reading;

/// <summary>
/// The fetch sessions of all connections (KIP-227). Thread-safe. When this cache is full, it evicts an idle session, or a session of a user
/// who exceeds the per-user share. If it can evict neither, it creates no session, and the client continues to send full fetch requests.
/// </summary>
/// <param name="maxSessions">The value of <c>max.incremental.fetch.session.cache.slots</c>.</param>
/// <param name="random">Creates session ids. They are random, so that after a restart no client hits the session of another.</param>
internal sealed class FetchSessions(int maxSessions, TimeProvider time, Func<int> random)
{
    private const int None = 0, FullEpoch = 0, FinalEpoch = -1;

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

    /// <summary>Applies a request to its session, or starts or ends a session.</summary>
    /// <param name="tenant">See <see cref="ClientContext.Tenant"/>.</param>
    /// <param name="session">The session that continues after this request, if there is one.</param>
    /// <returns>The error of the whole request.</returns>
    public ErrorCode Begin(FetchRequest request, bool isById, string tenant, out FetchSession? session)
    {
        session = null;
        if (request.SessionId == None && request.SessionEpoch == FinalEpoch) return ErrorCode.None;
        lock (_gate)
        {
            // A guessed id must not let a client end or change the session of another user.
            var own = _sessions.TryGetValue(request.SessionId, out var named) && named.Tenant == tenant ? named : null;
            if (request.SessionEpoch is FullEpoch or FinalEpoch)
            {
                if (own is not null) Remove(own.Id);
                if (request.SessionEpoch == FullEpoch) session = TryAdd(isById, tenant);
            }
            else if (own is not null)
            {
                session = own;
                own.LastUsed = time.GetTimestamp();
            }
            else return ErrorCode.FetchSessionIdNotFound;
        }
        return session?.Apply(request, isById) ?? ErrorCode.None;
    }

    /// <summary>Ends a session. Its client then sends a full request.</summary>
    public void End(FetchSession session)
    {
        lock (_gate) Remove(session.Id);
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
}
