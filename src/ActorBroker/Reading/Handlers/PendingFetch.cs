using ActorBroker.Core.Security.Acls;
using ActorBroker.Kafka.Sockets;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Security.Acls;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Reading.Handlers;

/// <summary>
/// Reads all partitions of a Fetch request once, and waits for more records. It is not reused, because replicas may report progress after
/// the response.
/// </summary>
internal sealed class PendingFetch
{
    /// <summary>A parked fetch continues on the thread of the producer that ends its wait, which is the fastest way to the consumer. The
    /// producer must not wait for long, so a fetch of more partitions, or of many bytes, continues on the pool.</summary>
    private const int MaxPartitionsOnProducersThread = 100;

    private readonly WorkPool _pool;
    private readonly AsyncSignal _signal;
    private readonly FetchRequest _request;
    private readonly PartitionFetch[] _parts;
    private readonly bool _isById;
    private readonly bool _mayReadFollower;
    private readonly bool _mayServe;
    private int _unanswered;
    private long _missingBytes;
    private volatile bool _isTimedOut;

    /// <param name="rights">The client's rights. Null means that the client may read all topics.</param>
    public PendingFetch(
        FetchRequest request, short version, int maxBytes, LocalReplicas replicas, WorkPool pool, ClientRights? rights = null)
    {
        _pool = pool;
        _signal = new AsyncSignal(afterMailbox: pool);
        _request = request;
        _mayReadFollower = version >= FetchHandler.FirstVersionWithRack && request.ReplicaId.IsNone;
        _isById = version >= FetchHandler.FirstVersionWithTopicIds;
        _mayServe = replicas.Lease.IsHeld;
        var count = 0;
        foreach (var topic in request.Topics) count += topic.Partitions.Length;
        _parts = new PartitionFetch[count];
        var next = 0;
        foreach (var topic in request.Topics)
        {
            var mayRead = rights is null || !request.ReplicaId.IsNone || MayRead(topic, replicas, rights);
            foreach (var asked in topic.Partitions)
                _parts[next++] = mayRead
                    ? ToPart(topic, asked, maxBytes, replicas)
                    : new PartitionFetch(this, asked.Index, null) { WhyMissing = ErrorCode.TopicAuthorizationFailed };
        }
    }

    /// <summary>The parts, in the order of the request.</summary>
    public ReadOnlySpan<PartitionFetch> Parts => _parts;

    public long Bytes { get; private set; }

    /// <summary>True if the response can be sent without a wait for more records.</summary>
    public bool IsEnough { get; private set; }

    /// <summary>Asks all replicas to find their records, and waits for their answers.</summary>
    public async ValueTask ReadAsync()
    {
        SendToReplicas();
        while (Volatile.Read(ref _unanswered) > 0) await _signal.WaitAsync().ConfigureAwait(false);
        IsEnough = _parts.Length == 0;
        foreach (var part in _parts)
        {
            Bytes += part.Bytes;
            IsEnough |= part.IsFinal;
        }
        IsEnough |= Bytes >= _request.MinBytes;
    }

    /// <summary>Waits until the replicas have as many new bytes as are missing, or the time is over.</summary>
    /// <returns>True if the replicas may have new records or a new high watermark.</returns>
    public async ValueTask<bool> WaitAsync(TimeSpan longest, TimeProvider time, CancellationToken closed)
    {
        // The end of a transaction adds few bytes to the log, but all its records to what can be read.
        Volatile.Write(ref _missingBytes, Array.Exists(_parts, static part => part.IsHeldByTransaction) ? 1 : _request.MinBytes - Bytes);
        SendAll(static part => part.Delay);
        using (time.CreateTimer(static fetch => ((PendingFetch)fetch!).TimeOut(), this, longest, Timeout.InfiniteTimeSpan))
        using (closed.UnsafeRegister(static fetch => ((PendingFetch)fetch!).TimeOut(), this))
        {
            while (!_isTimedOut && Volatile.Read(ref _missingBytes) > 0) await _signal.WaitAsync().ConfigureAwait(false);
        }
        if (CallerThread.IsBorrowed && _parts.Length > MaxPartitionsOnProducersThread) await _pool.SwitchTo();
        SendAll(static part => part.EndDelay);
        return HasOldWatermark || Volatile.Read(ref _missingBytes) < _request.MinBytes - Bytes;
    }

    /// <summary>Releases records above the limit of the response. The first records are kept whatever their size.</summary>
    public void Limit(int maxBytes)
    {
        Bytes = 0;
        foreach (var part in _parts)
        {
            if (Bytes > 0 && Bytes + part.Bytes > maxBytes) part.Release();
            else Bytes += part.Bytes;
        }
    }

    /// <summary>Releases the files of the records.</summary>
    public void Release()
    {
        foreach (var part in _parts) part.Release();
    }

    internal void PartAnswered()
    {
        if (Interlocked.Decrement(ref _unanswered) == 0) _signal.Set();
    }

    internal void Progress(long bytes)
    {
        if (bytes == long.MaxValue) Volatile.Write(ref _missingBytes, long.MinValue / 2);
        else if (Interlocked.Add(ref _missingBytes, -bytes) > 0) return;
        _signal.Set();
    }

    /// <summary>A follower needs the newest high watermark, because it serves consumers up to there (KIP-392).</summary>
    private bool HasOldWatermark => !_request.ReplicaId.IsNone
        && Array.Exists(_parts, static part => part.Replica is { } replica && replica.HighWatermark != part.HighWatermark);

    private void TimeOut()
    {
        _isTimedOut = true;
        _signal.Set();
    }

    private void SendToReplicas()
    {
        _unanswered = _parts.Length + 1; // The extra count belongs to this method, until it has sent all parts.
        using (CallerThread.Lend())
        {
            foreach (var part in _parts)
            {
                if (part.Replica is { } replica) replica.Actor.Tell(part, ActorRefs.NoSender);
                else part.Refuse(part.WhyMissing);
            }
        }
        PartAnswered();
    }

    private void SendAll(Func<PartitionFetch, object> message)
    {
        using (CallerThread.Lend())
            foreach (var part in _parts) part.Replica?.Actor.Tell(message(part), ActorRefs.NoSender);
    }

    private bool MayRead(in FetchRequest.Topic topic, LocalReplicas replicas, ClientRights rights)
    {
        var image = replicas.Metadata.Current;
        return (_isById ? image.Topic(topic.TopicId)?.Name : topic.Name) is not { } name || Access.MayRead(rights, image, name);
    }

    private PartitionFetch ToPart(
        in FetchRequest.Topic topic, in FetchRequest.Partition asked, int maxBytes, LocalReplicas replicas)
    {
        var isHere = _isById
            ? replicas.TryFind(topic.TopicId, asked.Index, out var replica)
            : replicas.TryFind(topic.Name, asked.Index, out replica);
        return new PartitionFetch(this, asked.Index, isHere && _mayServe ? replica : null)
        {
            WhyMissing = isHere || !_mayServe ? ErrorCode.NotLeaderOrFollower
                : _isById ? replicas.WhyMissing(topic.TopicId, asked.Index)
                : replicas.WhyMissing(topic.Name, asked.Index),
            From = asked.FetchOffset,
            MaxBytes = Math.Clamp(asked.PartitionMaxBytes, 0, maxBytes),
            MinOneBatch = true,
            KnownEpoch = asked.CurrentLeaderEpoch,
            LastFetchedEpoch = asked.LastFetchedEpoch,
            Follower = _request.ReplicaId,
            FollowerEpoch = _request.ReplicaEpoch,
            FollowerLogStart = asked.LogStartOffset,
            FollowerCleanedUpTo = asked.CleanedUpTo,
            MayReadFollower = _mayReadFollower,
            Rack = _request.RackId,
            OnlyCommitted = _request.IsolationLevel == IsolationLevel.ReadCommitted,
        };
    }
}
