using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security;
using ActorBroker.Core.Shares;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;

namespace ActorBroker.Shares.Handlers;

/// <summary>The session of one member of a share group with this broker: the partitions from which it fetches.</summary>
internal sealed class ShareSession(string group, string member, string tenant)
{
    /// <summary>The most partitions of a session that do not exist. A client could otherwise add invented partitions forever.</summary>
    private const int MaxUnknownPartitions = 1000;

    private readonly HashSet<TopicIdPartition> _partitions = [];

    /// <summary>All partitions in which the member may have records, including those that have left the session.</summary>
    private readonly HashSet<TopicIdPartition> _used = [];
    private volatile bool _isOver;
    private int _turn;

    public string Group => group;

    public string Member => member;

    /// <inheritdoc cref="ClientContext.Tenant"/>
    public string Tenant => tenant;

    /// <summary>The epoch of the next request.</summary>
    public int NextEpoch { get; set; } = 1;

    public bool IsOver
    {
        get => _isOver;
        set => _isOver = value;
    }

    public CancellationTokenRegistration OnClosed { get; set; }

    public ShareKey KeyOf(TopicIdPartition partition) => new(group, partition.Topic, partition.Partition);

    public void Update(ShareFetchRequest request)
    {
        foreach (var topic in request.Topics)
            foreach (var partition in topic.Partitions)
                _partitions.Add(Use(new(topic.TopicId, partition.PartitionIndex)));
        foreach (var topic in request.ForgottenTopicsData)
            foreach (var partition in topic.Partitions) _partitions.Remove(new(topic.TopicId, partition));
    }

    public TopicIdPartition Use(TopicIdPartition partition)
    {
        lock (_used) _used.Add(partition);
        return partition;
    }

    public TopicIdPartition[] Used()
    {
        lock (_used) return [.. _used];
    }

    /// <summary>Forgets the partitions that do not exist, if there are many. The member can't have records of them.</summary>
    public void LimitUnknown(MetadataImage image)
    {
        lock (_used)
        {
            if (_used.Count <= MaxUnknownPartitions || _used.Count(IsUnknown) <= MaxUnknownPartitions) return;
            _used.RemoveWhere(IsUnknown);
            _partitions.RemoveWhere(IsUnknown);
        }

        bool IsUnknown(TopicIdPartition each) => (uint)each.Partition >= (uint)(image.Topic(each.Topic)?.Partitions.Length ?? 0);
    }

    /// <summary>Each request starts with another partition, so that the first partitions do not always fill the response.</summary>
    public TopicIdPartition[] InTurn()
    {
        if (_partitions.Count == 0) return [];
        _turn = (_turn + 1) % _partitions.Count;
        return [.. _partitions.Skip(_turn), .. _partitions.Take(_turn)];
    }
}

/// <summary>The share sessions of this broker (KIP-932). When a session or its connection ends, other members get its records.</summary>
/// <param name="maxSessions">The value of <c>group.share.max.share.sessions</c>.</param>
internal sealed class ShareSessions(LocalShares shares, MetadataCache metadata, int maxSessions)
{
    /// <summary>This lock also orders the end of a session before the requests of the next session.</summary>
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Group, string Member), ShareSession> _all = [];
    private readonly SharedSlots<ShareSession> _slots = new(maxSessions);

    /// <param name="epoch">The session epoch. 0 opens a new session. -1 marks the last request of the session, after which the caller ends
    /// it.</param>
    /// <param name="context">The session ends when this connection closes.</param>
    public ErrorCode Begin(string? group, string? member, int epoch, RequestContext context, out ShareSession session)
    {
        session = null!; // Callers use the session only if there is no error.
        if (string.IsNullOrEmpty(group) || string.IsNullOrEmpty(member) || epoch < -1) return ErrorCode.InvalidRequest;
        lock (_gate)
        {
            var found = _all.GetValueOrDefault((group, member));
            if (epoch == 0)
            {
                if (found is not null) End(found);
                if (_slots.IsFull && _slots.FindSurplus(context.Tenant) is { } surplus) End(surplus);
                if (_slots.IsFull) return ErrorCode.ShareSessionLimitReached;
                session = new ShareSession(group, member, context.Tenant);
                _slots.Add(session.Tenant, session);
                _all.Add((group, member), session);
                var opened = session;
                session.OnClosed = context.Closed.UnsafeRegister(_ => End(opened), null);
                return ErrorCode.None;
            }
            if (found is null) return ErrorCode.ShareSessionNotFound;
            session = found;
            session.LimitUnknown(metadata.Current);
            if (epoch < 0) return ErrorCode.None;
            if (epoch != found.NextEpoch) return ErrorCode.InvalidShareSessionEpoch;
            found.NextEpoch = epoch == int.MaxValue ? 1 : epoch + 1;
            return ErrorCode.None;
        }
    }

    public void End(ShareSession session)
    {
        lock (_gate)
        {
            if (session.IsOver) return;
            session.IsOver = true;
            _all.Remove((session.Group, session.Member));
            _slots.Remove(session.Tenant, session);
            foreach (var partition in session.Used()) shares.Send(new LeavePartition(session.KeyOf(partition), session.Member));
        }
        session.OnClosed.Unregister();
    }
}
