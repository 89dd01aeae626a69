using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Shares;
using ActorBroker.Leading;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Reading;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Shares.ShareMessages;

namespace ActorBroker.Shares;

/// <summary>Runs the <see cref="ShareLeader"/> and the <see cref="ShareReads"/> of one group and partition while this broker leads the
/// partition.</summary>
internal sealed class SharePartitionActor : ReceiveActor, IWithTimers
{
    private readonly ShareKey _key;
    private readonly Leadership _leadership;
    private readonly SharesEnvironment _environment;
    private readonly ShareStore _store;
    private readonly ShareLeader _leader;
    private readonly HashSet<string> _members = [];

    /// <summary>These requests have arrived during the start.</summary>
    private readonly List<ShareRequest> _early = [];
    private ShareReads? _reads;

    /// <summary>Null until the partition has its first dead letter.</summary>
    private ShareDeadLetters? _deadLetters;
    private (MetadataImage Image, ShareConfigValues Values)? _configs;
    private TimeSpan? _armedFor;

    /// <summary>The parent stops an unused actor only if the actor has handled all requests that the parent has sent.</summary>
    private long _requests;

    private sealed record Retry;

    private sealed record Wake;

    public static Props Props(ShareKey key, Leadership leadership, SharesEnvironment environment, IActorRef coordinators) =>
        Akka.Actor.Props.Create(() => new SharePartitionActor(key, leadership, environment, coordinators));

    public SharePartitionActor(ShareKey key, Leadership leadership, SharesEnvironment environment, IActorRef coordinators)
    {
        (_key, _leadership, _environment, _leader) = (key, leadership, environment, new(leadership.Epoch));
        _store = new(key, leadership, environment, coordinators, Self, RetryAfter);
        Become(Starting);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _environment.Time.MonotonicNow();

    private (MetadataImage Image, ShareConfigValues Values) Configs =>
        _environment.Metadata.Current is var image && _configs is { } known && ReferenceEquals(image, known.Image)
            ? known
            : (_configs = (image, ShareConfigValues.Of(_key.Group, _leadership.Log.Partition.Topic, image, _environment.Settings))).Value;

    protected override void PreStart()
    {
        _leader.Retry();
        RunEffects();
    }

    protected override void PostStop()
    {
        foreach (var request in _early.Concat(_leader.Unanswered.Cast<ShareRequest>())) request.Refuse(ErrorCode.NotLeaderOrFollower);
        _reads?.Stop(ErrorCode.NotLeaderOrFollower);
        _deadLetters?.Dispose();
    }

    private void Starting()
    {
        Receive<ShareRequest>(request =>
        {
            _leader.Requested(request is AcquireRecords { StartsAtOldest: true });
            _early.Add(request);
        });
        On<Retry>(_ =>
        {
            _requests += _early.RemoveAll(IsAnsweredEarly);
            _leader.Retry();
        });
        On<StateRead>(read => _leader.StateRead(read.Error, read.State, Configs.Values.Deliveries, Now));
        On<Replica.OffsetFound>(
            found => _leader.StartFound(found.Error, found.Offset.IsNone ? _leadership.Log.HighWatermark : found.Offset));
        On<StateWritten>(written => _leader.StateWritten(written.Error, written.Id));
    }

    private void Serving(ShareReads reads)
    {
        Receive<LogReader.Request>(request =>
        {
            if (reads.Receive(request, Configs.Values.OnlyCommitted) || _deadLetters?.Receive(request) is true) Continue();
        });
        On<ShareRequest>(request => Apply(request, reads));
        On<StateWritten>(written => _leader.StateWritten(written.Error, written.Id));
        On<ISignal>(signal => _deadLetters?.Receive(signal));
        On<Retry>(_ => _leader.Retry());
        On<Wake>(_ => _armedFor = null);
        ReceiveAny(static _ => { }); // A repeated request of the start may be answered late.
    }

    private void On<T>(Action<T> handle) => Receive<T>(message =>
    {
        handle(message);
        Continue();
    });

    /// <summary>The state may be missing for long, but a fetch also waits for other partitions. So the fetch gets no records
    /// here.</summary>
    private bool IsAnsweredEarly(ShareRequest request)
    {
        if (request is not AcquireRecords acquire) return request is AwaitRecords { Wait.IsOver: true };
        _members.Add(acquire.Member);
        acquire.Complete(Acquisition.None);
        return true;
    }

    private void Apply(ShareRequest request, ShareReads reads)
    {
        _requests++;
        switch (request)
        {
            case AcknowledgeRecords acknowledge: _leader.Acknowledge(request.Member, acknowledge.Batches, acknowledge, Now); break;
            case AcquireRecords acquire:
                _members.Add(request.Member);
                reads.Add(acquire);
                break;
            case AwaitRecords wait: reads.Add(wait); break;
            case LeavePartition:
                _members.Remove(request.Member);
                reads.Remove(request.Member);
                _leader.Partition.Release(request.Member, Now);
                break;
            default: throw new InvalidOperationException($"{request.GetType().Name} is no request of a member.");
        }
    }

    /// <summary>Ends locks, reads for the next member, stores the state and writes dead letters.</summary>
    private void Continue()
    {
        RunEffects();
        if (_reads is null) return;
        var (partition, configs) = (_leader.Partition, Configs.Values);
        partition.Settings = configs.Deliveries;
        partition.Expire(Now);
        _reads.Continue(configs.OnlyCommitted);
        if (partition.HasDeadLetters) _deadLetters ??= new(_key.Group, _leadership, _leader, () => Configs.Values, _environment, Self);
        _deadLetters?.Continue();
        _leader.Continue(Now);
        RunEffects();
        WakeAt(_reads.WakeAt);
        WakeAt(partition.WakeAt);
        if (_members.Count == 0 && _leader.IsIdle && _reads.IsIdle) Context.Parent.Tell(new SharePartitions.Unused(_key, _requests));
    }

    private void RunEffects()
    {
        while (_leader.Effects.TryDequeue(out var effect))
        {
            switch (effect)
            {
                case ShareEffect.FindStart(var asksForOldest): FindStart(asksForOldest); break;
                case ShareEffect.Started(var start): Serve(start); break;
                case ShareEffect.Answer(AcknowledgeRecords request, var error): request.Complete(error); break;
                case ShareEffect.WriteDeadLetters(var letters): _deadLetters!.Begin(letters); break;
                case ShareEffect.Resign: Context.Parent.Tell(new SharePartitions.Outdated(_key)); break;
                default: _store.Run(effect); break;
            }
        }
    }

    private void RetryAfter(TimeSpan? delay)
    {
        if (delay is { } after) Timers.StartSingleTimer(new Retry(), new Retry(), after);
        else Timers.Cancel(new Retry());
    }

    private void WakeAt(TimeSpan? time)
    {
        if (time is not { } wake || _armedFor <= wake) return;
        _armedFor = wake;
        Timers.StartUntil(new Wake(), wake, _environment.Time);
    }

    private void FindStart(bool asksForOldest)
    {
        var (image, configs) = Configs;
        var isOldest = configs.OffsetReset == "earliest" || (asksForOldest && configs.IsLatestByDefault(_key.Group, image));
        var timestamp = configs.ResetAge is { } age ? (_environment.Time.GetUtcNow() - age).ToUnixTimeMilliseconds()
            : isOldest ? ListOffsetsRequest.EarliestTimestamp : ListOffsetsRequest.LatestTimestamp;
        _leadership.Log.Actor.Tell(new Replica.FindOffset(timestamp, Epoch.None, OnlyCommitted: false));
    }

    private void Serve(Offset start)
    {
        var reads = _reads = new(_key, _leader.Partition, _leadership, _environment, Self);
        Log.Started(_environment.Log, _key.Group, _leadership.Log.Partition, start);
        Become(() => Serving(reads));
        // These requests bypass the mailbox, because later requests may be in it already.
        foreach (var request in _early) Apply(request, reads);
        _early.Clear();
    }
}
