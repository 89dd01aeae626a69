using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Leading;

/// <summary>This broker leads the partition of <paramref name="Log"/> in <paramref name="Epoch"/>.</summary>
internal sealed record Leadership(Epoch Epoch, LocalReplica Log);

/// <summary>
/// Runs an actor for each partition that this broker leads. A run lasts for one leader epoch and one incarnation of the replica actor. The
/// runner ends the run when either changes, and begins another run if the broker still leads the partition. It does the same, after a
/// pause, when the run's actor stops or fails. The runner must subscribe to the metadata.
/// </summary>
internal abstract class PartitionRunner : ReceiveActor, IWithTimers
{
    private static readonly string[] OneRun = [""];

    private readonly BrokerId _self;
    private readonly LocalReplicas _replicas;
    private readonly ILogger _log;
    private readonly Dictionary<RunKey, (Leadership Leadership, IActorRef Actor, bool IsSelected)> _runs = [];

    /// <summary>The keys of <see cref="_runs"/> by their topic, so that a new image costs only what it changes. No set is empty.</summary>
    private readonly Dictionary<TopicId, HashSet<RunKey>> _byTopic = [];

    /// <summary>The runs that end when an actor stops. That actor is either the run's own actor or its replica's.</summary>
    private readonly Dictionary<IActorRef, List<RunKey>> _dependent = [];

    protected PartitionRunner(BrokerId self, LocalReplicas replicas, ILogger log)
    {
        _self = self;
        _replicas = replicas;
        _log = log;
        Receive<MetadataImage>(Update);
        Receive<BeginAgain>(again => BeginIfWanted(again.Key));
        Receive<Terminated>(stopped =>
        {
            foreach (var key in _dependent.GetValueOrDefault(stopped.ActorRef)?.ToList() ?? [])
            {
                End(key);
                BeginLater(key);
            }
        });
    }

    /// <param name="Group">Distinguishes several runs for one partition.</param>
    protected readonly record struct RunKey(TopicId Topic, int Partition, string Group = "");

    /// <summary>The runner sends this message to itself. It is also the key of its timer.</summary>
    private sealed record BeginAgain(RunKey Key);

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    /// <summary>The newest metadata that the runner has seen.</summary>
    protected MetadataImage Image { get; private set; } = MetadataImage.Empty;

    /// <summary>The time from the end of a run whose actor has stopped to the next run.</summary>
    protected virtual TimeSpan Pause => TimeSpan.FromMilliseconds(200);

    /// <summary>Returns whether the topic's partitions have runs at all times. The answer may become true only with a change of
    /// that topic or its configs. Runs that begin only by <see cref="TryRun"/> need no such topic.</summary>
    protected abstract bool Selects(TopicImage topic);

    /// <summary>Returns the topic whose runs the change may end. No other runs are checked.</summary>
    protected virtual TopicId TopicAffectedBy(TopicChange change) => change.Id;

    /// <summary>Returns the groups for which each partition of a selected topic has a run.</summary>
    protected virtual string[] GroupsOf(TopicImage topic) => OneRun;

    /// <summary>Begins a run, usually by starting a child.</summary>
    protected abstract IActorRef Begin(RunKey key, Leadership leadership);

    /// <summary>Ends a run.</summary>
    protected virtual void End(IActorRef actor) => Context.Stop(actor);

    /// <summary>Is called after the runs have been adapted to new metadata.</summary>
    protected virtual void Updated(MetadataImage before, ImmutableArray<TopicChange> changes)
    {
    }

    protected override void PreStart() => Update(_replicas.Metadata.Current);

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(
        cause =>
        {
            var run = _dependent.TryGetValue(Sender, out var keys) ? _runs[keys[0]].Leadership : null;
            Log.Failed(_log, cause, Self.Path.Name, run?.Log.Partition);
            return Directive.Stop;
        },
        loggingEnabled: false);

    /// <summary>Finds the actor of a run, and begins the run if there is none.</summary>
    /// <returns>False if this broker does not lead the partition, or its replica is not open yet.</returns>
    protected bool TryRun(RunKey key, out IActorRef actor)
    {
        // A client may know a leader before the runner has received the same metadata as a message.
        if (!_runs.ContainsKey(key)) Update(_replicas.Metadata.Current);
        actor = ActorOf(key) ?? TryBegin(key) ?? ActorRefs.Nobody;
        return !actor.IsNobody();
    }

    /// <returns>Null if there is no such run.</returns>
    protected IActorRef? ActorOf(RunKey key) => _runs.TryGetValue(key, out var run) ? run.Actor : null;

    /// <summary>Ends a run, and begins the next run at once if its topic is selected.</summary>
    protected void Restart(RunKey key)
    {
        End(key);
        BeginIfWanted(key);
    }

    private void Update(MetadataImage image)
    {
        var before = Image;
        if (ReferenceEquals(image, before) || image.Version < before.Version) return;
        Image = image;
        var changes = image.TopicsChangedSince(before);
        foreach (var change in changes) EndOutdated(TopicAffectedBy(change));
        foreach (var topic in changes.Select(change => change.Now).OfType<TopicImage>().Where(Selects))
            foreach (var partition in topic.Partitions)
                if (partition.Leader == _self)
                    foreach (var group in GroupsOf(topic)) BeginIfWanted(new(topic.Id, partition.Index, group));
        Updated(before, changes);
    }

    private void EndOutdated(TopicId topic)
    {
        if (!_byTopic.TryGetValue(topic, out var keys)) return;
        foreach (var key in keys.ToList())
        {
            var run = _runs[key];
            if (LedPartition(key)?.LeaderEpoch != run.Leadership.Epoch || (run.IsSelected && !IsWanted(key))) End(key);
        }
    }

    private bool IsWanted(RunKey key) =>
        LedPartition(key) is not null && Image.Topic(key.Topic) is { } topic && Selects(topic) && GroupsOf(topic).Contains(key.Group);

    private PartitionImage? LedPartition(RunKey key) =>
        Image.Topic(key.Topic)?.Partitions is { } all && (uint)key.Partition < (uint)all.Length && all[key.Partition].Leader == _self
            ? all[key.Partition]
            : null;

    private void BeginIfWanted(RunKey key)
    {
        if (!_runs.ContainsKey(key) && IsWanted(key) && TryBegin(key) is null) BeginLater(key); // The replica is being started.
    }

    private void BeginLater(RunKey key)
    {
        if (IsWanted(key)) Timers.StartSingleTimer(new BeginAgain(key), new BeginAgain(key), Pause);
    }

    private IActorRef? TryBegin(RunKey key)
    {
        if (LedPartition(key) is not { } partition || !_replicas.TryFind(key.Topic, key.Partition, out var replica)) return null;
        var leadership = new Leadership(partition.LeaderEpoch, replica);
        var actor = Begin(key, leadership);
        _runs.Add(key, (leadership, actor, IsSelected: key.Group.Length == 0 || IsWanted(key)));
        if (!_byTopic.TryGetValue(key.Topic, out var ofTopic)) _byTopic.Add(key.Topic, ofTopic = []);
        ofTopic.Add(key);
        foreach (var watched in (IActorRef[])[actor, replica.Actor])
        {
            if (!_dependent.TryGetValue(watched, out var keys)) _dependent.Add(Context.Watch(watched), keys = []);
            keys.Add(key);
        }
        return actor;
    }

    private void End(RunKey key)
    {
        if (!_runs.Remove(key, out var run)) return;
        var ofTopic = _byTopic[key.Topic];
        ofTopic.Remove(key);
        if (ofTopic.Count == 0) _byTopic.Remove(key.Topic);
        foreach (var watched in (IActorRef[])[run.Actor, run.Leadership.Log.Actor])
        {
            var keys = _dependent[watched];
            keys.Remove(key);
            if (keys.Count == 0) _dependent.Remove(Context.Unwatch(watched));
        }
        End(run.Actor);
    }
}
