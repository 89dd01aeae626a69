using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal.Epochs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Replicas.Fetching;

/// <summary>
/// <c>/user/broker/fetchers/from-N</c>: replicates partitions from one broker to one data directory, over one connection. One request
/// fetches all partitions that are ready. The fetcher sends each replica its part of the response, and issues the next request once the
/// replicas have processed it.
/// </summary>
/// <remarks>
/// The records of a response stay in memory while a replica processes them. A slow replica holds up the others for at most
/// <see cref="FetchOptions.Wait"/>, and there is no new request while <see cref="MaxFrames"/> responses are in memory.
/// </remarks>
internal sealed class ReplicaFetcher : UntypedActor, IWithTimers
{
    private const int MaxFrames = 4;

    /// <summary>The thread that receives a small response also appends its records and sends the next request, because a hand-off would
    /// cost more than that work. It may serve other connections too, so larger responses and further replicas go to the pool.</summary>
    private const int MaxBytesOnReceivingThread = 256 << 10, MaxActorsOnReceivingThread = 32;

    private static readonly TimeSpan FirstBackoff = TimeSpan.FromMilliseconds(50);

    private readonly FetcherEnvironment _environment;
    private readonly BrokerId _leader;
    private readonly FollowedPartitions _partitions;
    private readonly Dictionary<FollowedPartition, Follower> _followers = [];
    private readonly List<FetchedFrame> _frames = [];
    private readonly FetchSessionHandler<(TopicId Topic, int Index)> _session;
    private Address _address = new(null, -1);
    private IFetchSource? _connection;
    private FetchedFrame? _newest;
    private bool _isInFlight;
    private int _failures;
    private TimeSpan _retryAt;

    /// <summary>From this time on, the next request no longer waits for the replicas that process the newest response.</summary>
    private TimeSpan _slowAt;

    /// <param name="Endpoint">Where the leader's broker listens, or null if that broker is not registered.</param>
    /// <param name="OwnEpoch">The epoch of this broker. By it, the leader refuses requests from before this broker's last restart.</param>
    public sealed record Address(BrokerEndpoint? Endpoint, long OwnEpoch);

    private sealed class Follower(TopicPartition partition, IActorRef replica)
    {
        public TopicPartition Partition { get; } = partition;

        public IActorRef Replica { get; } = replica;

        /// <summary>The response that the replica is processing.</summary>
        public FetchedPartition? Fetched { get; set; }
    }

    private sealed record Failed(Exception Cause);

    private enum Timer
    {
        /// <summary>The backoff of a partition or of the broker ends.</summary>
        Retry,

        /// <summary>The next request no longer waits for slow replicas.</summary>
        Slow,
    }

    public static Props Props(FetcherEnvironment environment, BrokerId leader) =>
        Akka.Actor.Props.Create(() => new ReplicaFetcher(environment, leader)).WithDispatcher(ReplicaDispatchers.Partition);

    public ReplicaFetcher(FetcherEnvironment environment, BrokerId leader)
    {
        _environment = environment;
        _leader = leader;
        _partitions = new FollowedPartitions(environment.Options.Backoff);
        _session = _partitions.Session;
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _environment.Time.MonotonicNow();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Fetched fetched: On(fetched); break;
            case FetchProcessed processed: On(processed); break;
            case Failed failed: On(failed.Cause); break;
            case ReplicaFetchers.Follow follow:
                Remove(follow.Id);
                _partitions.Add(follow.Position);
                _followers.Add(follow.Position, new Follower(follow.Partition, follow.Replica));
                break;
            case ReplicaFetchers.Unfollow(var id): Remove(id); break;
            case ReplicaFetchers.Throttle(var id, var isThrottled): _partitions.SetThrottled(id.Topic, id.Partition, isThrottled); break;
            case ReplicaFetchers.Cleaned(var id, var logStart, var upTo):
                _partitions.SetCleaned(id.Topic, id.Partition, logStart, upTo);
                break;
            case Address address: Connect(address); break;
            case Timer: break;
            default: Unhandled(message); break;
        }
        SendIfReady();
    }

    protected override void PostStop() => _connection?.Dispose();

    private void Remove(ReplicaId id)
    {
        if (_partitions.Find(id.Topic, id.Partition) is not { } partition) return;
        _partitions.Remove(id.Topic, id.Partition);
        if (!_followers.Remove(partition, out var follower) || follower.Fetched?.Frame is not { } frame) return;
        frame.Abandon();
        if (frame.Users == 0) _frames.Remove(frame);
    }

    private void Connect(Address address)
    {
        if (address.Endpoint != _address.Endpoint)
        {
            _connection?.Dispose();
            _connection = null;
            _session.Reset();
            _failures = 0;
            _retryAt = TimeSpan.Zero;
        }
        _address = address;
    }

    private void SendIfReady()
    {
        if (_isInFlight || _frames.Count >= MaxFrames) return;
        if (_address is not { Endpoint: { } endpoint, OwnEpoch: >= 0 }) return;
        var now = Now;
        if (_newest is { Users: > 0 } && now < _slowAt)
        {
            // The timer of an earlier response ends sooner, and is then started again. That costs less than a timer for each response.
            if (!Timers.IsTimerActive(Timer.Slow)) Timers.StartSingleTimer(Timer.Slow, Timer.Slow, _slowAt - now);
            return;
        }
        if (_retryAt > now)
        {
            RetryAt(_retryAt, now);
            return;
        }
        if (_partitions.StartRequest(now, _environment.Quotas?.Follower.WaitAt(now) ?? TimeSpan.Zero)) Send(endpoint);
        // Otherwise the replicas are processing all partitions, or a partition waits for its backoff.
        else if (_partitions.NextRetry is var next && next < TimeSpan.MaxValue) RetryAt(next, now);
    }

    private void RetryAt(TimeSpan at, TimeSpan now) =>
        Timers.StartSingleTimer(Timer.Retry, Timer.Retry, at > now ? at - now : TimeSpan.Zero);

    private void Send(BrokerEndpoint endpoint)
    {
        _isInFlight = true;
        _connection ??= _environment.Sources.Open(endpoint);
        _ = FetchAsync(_connection, Request(), Self);
    }

    private static async Task FetchAsync(IFetchSource source, FetchRequest request, IActorRef fetcher)
    {
        try
        {
            var fetched = await source.FetchAsync(request).ConfigureAwait(false);
            using (fetched.Frame.Bytes.Length <= MaxBytesOnReceivingThread ? CallerThread.Lend(MaxActorsOnReceivingThread) : default)
                fetcher.Tell(fetched, ActorRefs.NoSender);
        }
        catch (Exception e) // The fetcher logs it.
        {
            fetcher.Tell(new Failed(e), ActorRefs.NoSender);
        }
    }

    private FetchRequest Request()
    {
        var topics = new Dictionary<TopicId, List<FetchRequest.Partition>>();
        foreach (var ((topic, _), asked) in _session.Changed)
        {
            if (!topics.TryGetValue(topic, out var partitions)) topics.Add(topic, partitions = []);
            partitions.Add(asked with { PartitionMaxBytes = _environment.Options.PartitionBytes });
        }
        return new FetchRequest
        {
            ReplicaId = _environment.Broker,
            ReplicaEpoch = _address.OwnEpoch,
            MaxWaitMs = (int)_environment.Options.Wait.TotalMilliseconds,
            MinBytes = _environment.Options.MinBytes,
            MaxBytes = _environment.Options.ResponseBytes,
            SessionId = _session.Id,
            SessionEpoch = _session.Epoch,
            Topics = [.. topics.Select(topic => new FetchRequest.Topic("", topic.Key, [.. topic.Value]))],
            ForgottenTopicsData = _session.Forgotten.Count == 0 ? [] :
            [
                .. _session.Forgotten.GroupBy(f => f.Topic, (topic, of) =>
                    new FetchRequest.ForgottenTopic("", topic, [.. of.Select(f => f.Index)])),
            ],
        };
    }

    private void On(Fetched fetched)
    {
        _isInFlight = false;
        var (response, frame) = fetched;
        if (response.ErrorCode != ErrorCode.None)
        {
            frame.ReturnIfUnused();
            if (_session.IsLost(response.ErrorCode))
            {
                // The leader's broker has restarted or dropped the session. The next request names all partitions.
                _session.Reset();
                return;
            }
            On(new IOException(response.ErrorCode is ErrorCode.ClusterAuthorizationFailed
                ? "This broker's user is not authorized to replicate. Add it to super.users on the leader, or grant it ClusterAction on "
                    + "the cluster"
                : $"Broker {_leader} rejected the request: {response.ErrorCode}"));
            return;
        }
        _environment.Leaders.Fetches(_leader);
        _session.Responded(response.SessionId);
        if (_failures > 0) Log.FetchesAgain(_environment.Log, _leader);
        _failures = 0;
        foreach (var topic in response.Responses)
            foreach (var (head, records) in topic.Partitions)
                if (_partitions.Find(topic.TopicId, head.Index) is { } partition) Forward(partition, head, records, frame);
        if (frame.Users == 0)
        {
            frame.ReturnIfUnused();
            return;
        }
        _frames.Add(frame);
        _newest = frame;
        _slowAt = Now + _environment.Options.Wait;
    }

    private void Forward(
        FollowedPartition partition, in FetchResponse.PartitionHead head, ReadOnlyMemory<byte> records, FetchedFrame frame)
    {
        var outcome = _partitions.Responded(
            partition, head.ErrorCode, head.DivergingEpoch.HasValue, hasRecords: !records.IsEmpty, Now);
        if (partition.IsThrottled) _environment.Quotas?.Follower.Count(records.Length, Now);
        if (outcome == FetchOutcome.Outdated) return;
        var follower = _followers[partition];
        if (outcome == FetchOutcome.Retry)
        {
            Log.FetchRefused(_environment.Log, follower.Partition, head.ErrorCode, _leader, partition.LeaderEpoch);
            return;
        }
        follower.Fetched = new FetchedPartition(partition, outcome, Self)
        {
            FetchOffset = partition.FetchOffset,
            Records = records,
            HighWatermark = head.HighWatermark,
            LogStart = head.LogStartOffset,
            Compaction = head.Compaction,
            Diverging = head.DivergingEpoch is { } end ? new(end.Epoch, end.EndOffset) : EpochEnd.Unknown,
            Frame = frame,
        };
        frame.Use();
        follower.Replica.Tell(follower.Fetched, Self);
    }

    private void On(Exception cause)
    {
        _isInFlight = false;
        _session.Reset();
        if (_failures == 0) Log.FetchFails(_environment.Log, cause.Message, _leader);
        else Log.FetchStillFails(_environment.Log, cause, _leader);
        _retryAt = Now + Backoff.After(_failures++, FirstBackoff, _environment.Options.Backoff);
    }

    private void On(FetchProcessed processed)
    {
        var partition = processed.Fetched.Position;
        if (!_followers.TryGetValue(partition, out var follower) || follower.Fetched != processed.Fetched) return;
        follower.Fetched = null;
        var frame = processed.Fetched.Frame!;
        frame.Release();
        if (frame.Users == 0) _frames.Remove(frame);
        if (processed.Succeeded) _partitions.Processed(partition, processed.LogEnd, processed.LastEpoch);
        else _partitions.Failed(partition, processed.LogEnd, processed.LastEpoch, Now);
    }
}
