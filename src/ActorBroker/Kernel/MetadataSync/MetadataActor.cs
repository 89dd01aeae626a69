using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Microsoft.Extensions.Logging;

namespace ActorBroker.MetadataSync;

/// <summary>
/// <c>/user/broker/metadata</c>: applies each new image to this broker's replicas, and publishes it once they have responded, so any
/// partition that a client discovers is ready for use. Only leader changes are published immediately, as in Kafka: a client that has found
/// the new leader through another broker must not find the old leader here (librdkafka 2.0 to 2.15 may then stay with the old leader until
/// the next election).
/// </summary>
/// <remarks>
/// A replica that does not respond, for example because its disk hangs, delays the image only for <see cref="MetadataParts.MaxWait"/>. Then
/// the image is published without a leader for its partition, and connections no longer find the replica, until it responds.
/// </remarks>
internal sealed class MetadataActor : ReceiveActor, IWithTimers
{
    private readonly MetadataParts _parts;
    private readonly List<IActorRef> _subscribers = [];
    private readonly ReplicaPlan _plan;
    private readonly ReplicaUpdates _updates;
    private MetadataImage _newest = MetadataImage.Empty;
    private MetadataImage _published = MetadataImage.Empty;
    private bool _hasCheckedStrays;
    private bool _hasAnswers;
    private bool _isApplying;

    /// <summary>The number of stuck replicas that have answered again since the last publication, and one of them.</summary>
    private (int Count, TopicPartition One) _recovered;

    /// <summary>True when this process is registered. Before that, the broker must lead nothing, because the leader epochs of its previous
    /// process have ended.</summary>
    private bool _isRegistered;

    /// <summary>The newest image that the controller has sent.</summary>
    public sealed record Newest(MetadataImage Image);

    /// <summary>The subscriber receives the published image, and then each new image.</summary>
    public sealed record Subscribe(IActorRef Subscriber);

    /// <summary>Asks to close the logs of all replicas. The answer is <see cref="ReplicasStopped"/>.</summary>
    public sealed record StopReplicas
    {
        public static readonly StopReplicas Instance = new();
    }

    public sealed record ReplicasStopped
    {
        public static readonly ReplicasStopped Instance = new();
    }

    private sealed record ApplyNewest;

    private sealed record ShowRecovered;

    private sealed record CheckProgress;

    /// <summary>The actor runs on threads that may wait for a disk, because it renames stray folders.</summary>
    public static Props Props(MetadataParts parts) =>
        Akka.Actor.Props.Create(() => new MetadataActor(parts)).WithDispatcher(ReplicaDispatchers.Log);

    public MetadataActor(MetadataParts parts)
    {
        _parts = parts;
        _plan = new ReplicaPlan(parts.Broker, parts.Settings);
        _updates = new ReplicaUpdates((replica, message) => parts.Region.Tell(replica, message, Self));
        Receive<Newest>(newest =>
        {
            _isRegistered |=
                newest.Image.Brokers.TryGetValue(parts.Broker, out var self) && self.Incarnation == parts.Incarnation;
            Invariant.Holds(newest.Image.Version >= _newest.Version);
            _newest = newest.Image;
            if (!_isRegistered || _isApplying) return;
            _isApplying = true;
            Self.Tell(new ApplyNewest()); // This message follows all images in the mailbox, so they are applied together.
        });
        Receive<ApplyNewest>(_ =>
        {
            _isApplying = false;
            Apply(_newest);
        });
        Receive<Replica.Assigned>(assigned => Answered(assigned.Replica, hasStopped: false));
        Receive<Replica.Stopped>(stopped => Answered(stopped.Replica, hasStopped: true));
        Receive<CheckProgress>(_ => ReportProgressOrGiveUp());
        Receive<ShowRecovered>(_ =>
        {
            Log.NoLongerStuck(parts.Log, _recovered.Count, _recovered.One);
            _recovered = default;
            Publish(_published);
        });
        Receive<StopReplicas>(_ => Stop());
        Receive<Subscribe>(subscribe =>
        {
            _subscribers.Add(subscribe.Subscriber);
            subscribe.Subscriber.Tell(_parts.Cache.Current);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private void Apply(MetadataImage image)
    {
        // The new leaders are shown before a replica refuses the requests of its old epoch, because their clients ask for the new leader at
        // once.
        _parts.Cache.ShowLeadersOf(WithoutStuck(image));
        var (assigned, removed) = _plan.Update(image);
        if (!_hasCheckedStrays)
        {
            _hasCheckedStrays = true;
            _parts.RenameStrays(_plan);
        }
        _updates.Add(image, assigned, removed);
        PublishCarriedOut();
    }

    private void Answered(ReplicaId replica, bool hasStopped)
    {
        _hasAnswers = true;
        if (_updates.Answered(replica, hasStopped) is { } partition)
        {
            _parts.Replicas.SetStuck(partition, false);
            if (_recovered.Count == 0) Self.Tell(new ShowRecovered()); // This message follows the answers in the mailbox.
            _recovered = (_recovered.Count + 1, partition);
        }
        PublishCarriedOut();
    }

    private void PublishCarriedOut()
    {
        if (_updates.TakeCarriedOut() is { } image)
        {
            if (_parts.Replicas.RoleChanges.Take() is { First: not null } roles)
                Log.RolesTaken(_parts.Log, roles.Leaders, roles.Followers, roles.First);
            Publish(image);
            Log.Published(_parts.Log, image.Version, image.Topics.Count);
        }
        if (_updates.Left == 0) Timers.Cancel(new CheckProgress());
        else if (!Timers.IsTimerActive(new CheckProgress()))
        {
            _hasAnswers = false;
            Timers.StartPeriodicTimer(new CheckProgress(), new CheckProgress(), _parts.MaxWait);
        }
    }

    private void Publish(MetadataImage image)
    {
        _published = image;
        image = WithoutStuck(image);
        _parts.Cache.Publish(image, WithoutStuck(_newest));
        foreach (var subscriber in _subscribers) subscriber.Tell(image);
    }

    private void ReportProgressOrGiveUp()
    {
        if (_hasAnswers)
        {
            _hasAnswers = false;
            Log.Progress(_parts.Log, _updates.Left, _updates.Count);
            return;
        }
        var stuck = _updates.GiveUp();
        Log.Stuck(_parts.Log, stuck.Length, stuck[0]);
        foreach (var partition in stuck) _parts.Replicas.SetStuck(partition, true);
        PublishCarriedOut();
    }

    /// <summary>The image without a leader for the partitions that this broker leads and can't serve.</summary>
    private MetadataImage WithoutStuck(MetadataImage image) =>
        image.WithoutLeaders(_updates.Stuck.Where(partition => image.Partition(partition)?.Leader == _parts.Broker));

    /// <summary>Stops all replicas. From now on new images are ignored.</summary>
    private void Stop()
    {
        var asker = Sender;
        HashSet<ReplicaId> left = [];
        _parts.Region.Watch(Context);
        _parts.Region.AskRunning(Self);
        Become(() =>
        {
            Receive<CurrentShardRegionState>(running =>
            {
                left.UnionWith(_plan.Replicas.Select(r => r.Id).Where(id => running.Failed.Count > 0
                    || running.Shards.Any(shard => shard.EntityIds.Contains(id.ToString()))));
                foreach (var id in left) _parts.Region.Tell(id, new Replica.Stop(id, Delete: false), Self);
                AnswerWhenDone();
            });
            Receive<Replica.Stopped>(stopped =>
            {
                left.Remove(stopped.Replica);
                AnswerWhenDone();
            });
            Receive<Terminated>(_ => Answer()); // The region has stopped, and all replicas with it.
            ReceiveAny(_ => { });
        });

        void AnswerWhenDone()
        {
            if (left.Count == 0) Answer();
        }

        void Answer()
        {
            asker.Tell(ReplicasStopped.Instance);
            _parts.Region.Close();
            Become(() => ReceiveAny(_ => { }));
        }
    }
}

/// <summary>The dependencies of a <see cref="MetadataActor"/>.</summary>
/// <param name="Incarnation">Identifies this process of the broker.</param>
/// <param name="Replicas">Where connections find this broker's replicas.</param>
/// <param name="RenameStrays">Receives the first plan, and renames folders of partitions that are not in it.</param>
internal sealed record MetadataParts(
    BrokerId Broker, UInt128 Incarnation, BrokerSettings Settings, MetadataCache Cache, LocalReplicas Replicas, IReplicaRegion Region,
    Action<ReplicaPlan> RenameStrays, ILogger Log)
{
    /// <summary>How long an image waits for its replicas while none answers. The wait can be up to twice as long, because the check is
    /// periodic.</summary>
    public TimeSpan MaxWait { get; init; } = TimeSpan.FromSeconds(5);
}
