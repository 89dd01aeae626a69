using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Shares;

/// <summary>Runs the <see cref="SharePartition"/> of one group and partition while this broker leads the partition: reads the records, stores the
/// state, and ends locks and back-offs in time.</summary>
internal sealed class SharePartitionActor : ReceiveActor, IWithTimers
{
    /// <summary>A member that wants more bytes sends the next request.</summary>
    private const int LongestReadBytes = 1 << 20;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private readonly ShareKey _key;
    private readonly Leadership _leadership;
    private readonly LocalReplica _replica;
    private readonly SharesEnvironment _environment;
    private readonly IActorRef _coordinators;
    private readonly LogReader _reader;
    private readonly LogReader _watcher;

    /// <summary>Requests during the start.</summary>
    private readonly List<ShareRequest> _early = [];
    private readonly Queue<AcquireRecords> _acquires = new();
    private readonly WaitingMembers _waiting;
    private readonly HashSet<string> _members = [];

    /// <summary>Acknowledgements that are answered when the state of their version is stored.</summary>
    private readonly Queue<(long Version, AcknowledgeRecords Request)> _unstored = new();
    private SharePartition _partition = null!; // Serve sets it before the actor handles requests.
    private TimeToLive _timeToLive = null!; // Serve sets it too.

    /// <summary>The request for which <see cref="_reader"/> reads, and the offset at which it began.</summary>
    private (AcquireRecords Acquire, Offset From)? _read;

    /// <summary>The offset at which <see cref="_watcher"/> waits for new records; none: it does not wait.</summary>
    private Offset _watched = Offset.None;
    private MetadataImage? _image;
    private ShareConfigValues? _configs;
    private int _stateEpoch;
    private long _storedVersion;
    private long? _writingVersion;

    /// <summary>A write is repeated many times a second, so the log gets only a new error.</summary>
    private ErrorCode _lastWriteError;
    private TimeSpan? _armedFor;
    private bool _isWritingDeadLetters;

    /// <summary>The next dead letters. They are written when the state of this version is stored: until then, another leader would deliver the
    /// records again.</summary>
    private (DeadLetters Letters, long Version)? _deadLetters;

    /// <summary>The last records could not be written there. The next ones are tried once, or the group would stop for each of them.</summary>
    private bool _lacksDeadLetterTopic;
    private long _requests;

    /// <summary>A member has asked that a new group starts at the oldest record. Null: no request has arrived yet.</summary>
    private bool? _asksForOldest;

    private sealed record Retry
    {
        public static readonly Retry Instance = new();
    }

    private sealed record Wake
    {
        public static readonly Wake Instance = new();
    }

    public static Props Props(ShareKey key, Leadership leadership, SharesEnvironment environment, IActorRef coordinators) =>
        Akka.Actor.Props.Create(() => new SharePartitionActor(key, leadership, environment, coordinators));

    public SharePartitionActor(ShareKey key, Leadership leadership, SharesEnvironment environment, IActorRef coordinators)
    {
        (_key, _leadership, _replica, _environment, _coordinators) = (key, leadership, leadership.Log, environment, coordinators);
        _waiting = new(key);
        _reader = new(leadership, Self, environment.Log) { MaxBytes = LongestReadBytes };
        _watcher = new(leadership, Self, environment.Log) { MaxBytes = 0 };
        Become(Starting);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _environment.Time.GetElapsedTime(0);

    private ShareConfigValues Configs
    {
        get
        {
            var image = _environment.Metadata.Current;
            if (!ReferenceEquals(image, _image)) (_image, _configs) = (image, ShareConfigValues.Of(_key.Group, _replica.Partition.Topic, image, _environment.Settings));
            return _configs!;
        }
    }

    protected override void PreStart() => ReadState();

    protected override void PostStop()
    {
        const ErrorCode why = ErrorCode.NotLeaderOrFollower;
        foreach (var request in _early) request.Refuse(why);
        foreach (var acquire in _acquires) acquire.Refuse(why);
        foreach (var (_, request) in _unstored) request.Refuse(why);
        _waiting.CallAll();
        _read?.Acquire.Refuse(why);
        _reader.Dispose();
        _watcher.Dispose();
    }

    private void Starting()
    {
        Receive<ShareRequest>(request =>
        {
            _asksForOldest = _asksForOldest is true || request is AcquireRecords { StartsAtOldest: true };
            _early.Add(request);
        });
        Receive<Retry>(_ =>
        {
            // The state may be missing for long, but a fetch also waits for other partitions.
            _requests += _early.RemoveAll(IsAnsweredEarly);
            ReadState();
        });
        Receive<StateRead>(read =>
        {
            if (read.Error is ErrorCode.FencedLeaderEpoch) Context.Parent.Tell(new SharePartitions.Outdated(_key));
            else if (read.Error is not ErrorCode.None) RetryLater();
            else if (read.State is { } stored) Serve(stored);
            else if (_asksForOldest is null) RetryLater();
            else FindStart();
        });
        Receive<Replica.OffsetFound>(found =>
        {
            if (found.Error is not ErrorCode.None) RetryLater();
            // Stored before the first delivery. Otherwise the next leader could start after records that members have not finished.
            else _coordinators.Tell(new WriteState(
                _key, Id: 0, new(0, _leadership.Epoch, new(found.Offset.IsNone ? _replica.HighWatermark : found.Offset, [])), IsNew: true));
        });
        Receive<StateWritten>(written =>
        {
            if (written.Error is ErrorCode.None) ReadState();
            else RetryLater(); // Another leader may have stored its start first.
        });
    }

    private void Serving()
    {
        Receive<ShareRequest>(Handle);
        Receive<LogReader.Request>(request =>
        {
            if (_reader.IsReady(request)) Found();
            else if (_watcher.IsReady(request)) Grown();
        });
        Receive<StateWritten>(Written);
        Receive<DeadLetterWriter.Written>(written =>
        {
            (_isWritingDeadLetters, _deadLetters, _lacksDeadLetterTopic) = (false, null, written.HasFailed);
            _partition.DeadLettered(written.Letters.First, written.Letters.Last);
            Continue();
        });
        Receive<Retry>(_ =>
        {
            _writingVersion = null;
            Continue();
        });
        Receive<Wake>(_ =>
        {
            _armedFor = null;
            Continue();
        });
        ReceiveAny(static _ => { });
    }

    private void ReadState()
    {
        _coordinators.Tell(new ReadState(_key, _leadership.Epoch));
        Timers.StartSingleTimer(Retry.Instance, Retry.Instance, _environment.WriteTimeout);
    }

    /// <summary>An acquisition gets no records, and its client tries again.</summary>
    private bool IsAnsweredEarly(ShareRequest request)
    {
        if (request is not AcquireRecords acquire) return request is AwaitRecords { Wait.IsOver: true };
        _members.Add(acquire.Member);
        acquire.Complete(Acquisition.None);
        return true;
    }

    private void RetryLater() => Timers.StartSingleTimer(Retry.Instance, Retry.Instance, RetryDelay);

    /// <summary>The group is new in this partition.</summary>
    private void FindStart()
    {
        const long latest = -1, earliest = -2;
        var configs = Configs;
        var isOldest = configs.OffsetReset == "earliest" || (_asksForOldest is true && configs.IsLatestByDefault(_key.Group, _image!));
        _replica.Actor.Tell(new Replica.FindOffset(
            configs.ResetAge is { } age ? (_environment.Time.GetUtcNow() - age).ToUnixTimeMilliseconds()
                : isOldest ? earliest : latest,
            Epoch.None, OnlyCommitted: false));
    }

    private void Serve(StoredShare stored)
    {
        Timers.Cancel(Retry.Instance);
        _stateEpoch = stored.Epoch;
        _partition = SharePartition.Restore(stored.State, Configs.Deliveries, Now);
        _storedVersion = _partition.Version;
        _timeToLive = new(_partition);
        Log.Started(_environment.Log, _key.Group, _replica.Partition, stored.State.Start);
        Become(Serving);
        foreach (var request in _early) Apply(request); // Later requests may be in the mailbox already, so these must not go there.
        _early.Clear();
        Continue();
    }

    private void Handle(ShareRequest request)
    {
        Apply(request);
        Continue();
    }

    private void Apply(ShareRequest request)
    {
        _requests++;
        switch (request)
        {
            case AcknowledgeRecords acknowledge: Acknowledge(acknowledge); break;
            case AcquireRecords acquire:
                _members.Add(acquire.Member);
                if (acquire.CanWait && _waiting.AreAheadOf(acquire.Member)) acquire.Complete(Acquisition.None);
                else _acquires.Enqueue(acquire);
                break;
            case AwaitRecords wait: _waiting.Add(wait); break;
            case LeavePartition: Leave(request.Member); break;
            default: throw new InvalidOperationException($"{request.GetType().Name} is no request of a member.");
        }
    }

    private void Acknowledge(AcknowledgeRecords request)
    {
        _partition.Expire(Now);
        var error = _partition.Acknowledge(request.Member, request.Batches, Now);
        if (error is ErrorCode.None && _partition.Version > _storedVersion) _unstored.Enqueue((_partition.Version, request));
        else request.Complete(error); // A renewed lock is not stored, and retention may have deleted the records.
    }

    private void Leave(string member)
    {
        _members.Remove(member);
        _waiting.Remove(member);
        foreach (var acquire in _acquires) acquire.IsCancelled |= acquire.Member == member;
        if (_read?.Acquire is { } current) current.IsCancelled |= current.Member == member;
        _partition.Release(member, Now);
    }

    /// <summary>Ends locks, reads for the next member, stores the state and writes dead letters. Called after each change.</summary>
    private void Continue()
    {
        _partition.Settings = Configs.Deliveries;
        _partition.Expire(Now);
        ReadNext();
        Store();
        _waiting.Expire(Now);
        if (!_waiting.IsEmpty) ServeWaits();
        WriteDeadLetters();
        WakeAt(_partition.WakeAt);
        if (_members.Count == 0 && _deadLetters is null && _writingVersion is null && _read is null && _waiting.IsEmpty)
            Context.Parent.Tell(new SharePartitions.Unused(_key, _requests));
    }

    private void WakeAt(TimeSpan? time)
    {
        if (time is not { } wake || _armedFor <= wake) return;
        _armedFor = wake;
        Timers.StartUntil(Wake.Instance, wake, _environment.Time);
    }

    private void WriteDeadLetters()
    {
        if (_deadLetters is null && _partition.NextDeadLetters() is { } next) _deadLetters = (next, _partition.Version);
        if (_isWritingDeadLetters || _deadLetters is not var (letters, version) || version > _storedVersion) return;
        _isWritingDeadLetters = true;
        Context.ActorOf(DeadLetterWriter.Props(_key, _leadership, letters, Configs, _environment, isPatient: !_lacksDeadLetterTopic));
    }

    private void ReadNext()
    {
        while (_read is null && _acquires.TryDequeue(out var acquire))
        {
            var from = acquire.IsCancelled ? Offset.None : _partition.NextAvailable(Now);
            if (!from.IsNone && from < _replica.HighWatermark) Read(acquire, from);
            else
            {
                _waiting.EndTurn(acquire.Member);
                acquire.Complete(Acquisition.None);
            }
        }
    }

    private void Read(AcquireRecords acquire, Offset from)
    {
        _read = (acquire, from);
        (_reader.MaxBytes, _reader.OnlyCommitted) = (Math.Clamp(acquire.MaxBytes, 0, LongestReadBytes), Configs.OnlyCommitted);
        _reader.Read(from);
    }

    private void Found()
    {
        var ((acquire, from), answer) = (_read!.Value, _reader.Answer);
        if (answer.LogStart > from) _partition.LogStartsAt(answer.LogStart);
        var found = answer.Error is not ErrorCode.None ? new(ClientErrorOf(answer.Error), default, [])
            : acquire.IsCancelled ? Acquisition.None
            : ShareBatches.Acquire(acquire, _reader, from, _partition, _timeToLive, _environment.Time);
        _read = null; // If the file can't be read, PostStop answers the request.
        _reader.Dispose();
        // All that was read may be markers, or retention has deleted it.
        var next = _partition.NextAvailable(Now);
        if (found is { Error: ErrorCode.None, Records.Length: 0 } && !acquire.IsCancelled && next > from && next < _replica.HighWatermark)
            Read(acquire, next);
        else
        {
            _replica.Traffic.Consumed(
                found.Records.Sum(static records => records.LastOffset - records.FirstOffset + 1), found.Batches.Length);
            acquire.Complete(found);
            // If the member has left records, turns would only slow the others down.
            var hasMore = !next.IsNone && next < (_reader.OnlyCommitted ? answer.LastStable : answer.HighWatermark);
            if (_waiting.EndTurn(acquire.Member) && hasMore) _waiting.CallAll();
        }
        Continue();
    }

    /// <summary>The member has named no leader epoch, so it does not expect the errors about one.</summary>
    private static ErrorCode ClientErrorOf(ErrorCode error) =>
        error is ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownLeaderEpoch ? ErrorCode.NotLeaderOrFollower : error;

    private void Grown()
    {
        if (_watcher.Answer.Error is ErrorCode.OffsetOutOfRange && _watched > _replica.HighWatermark)
            _partition.LogEndsAt(_replica.HighWatermark);
        _watcher.Dispose();
        _watched = Offset.None;
        _waiting.CallFirst(Now);
        Continue();
    }

    /// <summary>Writes the state, once at a time. So a write has all changes since the last one.</summary>
    private void Store()
    {
        if (_writingVersion is not null || _partition.Version == _storedVersion) return;
        _writingVersion = _partition.Version;
        _coordinators.Tell(
            new WriteState(_key, _partition.Version, new(_stateEpoch, _leadership.Epoch, _partition.Snapshot(Now)), IsNew: false));
        Timers.StartSingleTimer(Retry.Instance, Retry.Instance, 2 * _environment.WriteTimeout); // The other broker may have crashed.
    }

    private void Written(StateWritten written)
    {
        if (_writingVersion is not { } version || version != written.Id) return; // An earlier attempt.
        if (written.Error is ErrorCode.FencedLeaderEpoch or ErrorCode.FencedStateEpoch)
        {
            Context.Parent.Tell(new SharePartitions.Outdated(_key));
            return;
        }
        var isRepeated = written.Error == _lastWriteError;
        _lastWriteError = written.Error;
        if (written.Error is not ErrorCode.None)
        {
            if (!isRepeated) Log.WriteFailed(_environment.Log, _replica.Partition, _key.Group, written.Error);
            RetryLater();
            return;
        }
        Timers.Cancel(Retry.Instance);
        (_writingVersion, _storedVersion) = (null, version);
        while (_unstored.TryPeek(out var next) && next.Version <= version) _unstored.Dequeue().Request.Complete(ErrorCode.None);
        Continue();
    }

    private void ServeWaits()
    {
        WakeAt(_waiting.TurnEndsAt);
        if (_waiting.TurnEndsAt is not null) return;
        var next = _partition.NextAvailable(Now);
        if (next.IsNone) return; // Until a member gives records back.
        var onlyCommitted = Configs.OnlyCommitted;
        // A new leader may not know yet that old records are committed. Then members wait until its high watermark moves. With read_committed,
        // an open transaction may have old records too.
        if (next < _partition.End && next < _replica.HighWatermark && !onlyCommitted) _waiting.CallAll();
        else if (_watched != next)
        {
            (_watched, _watcher.OnlyCommitted) = (next, onlyCommitted);
            _watcher.Read(next, waits: true);
        }
    }
}
