using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

/// <summary>
/// <c>/user/broker/silent-followers</c>: runs <see cref="ReachabilityRules"/> when a follower's broker sends no fetches at all. The
/// controller still receives that broker's heartbeats, so the link between the two brokers must be down, and writes need not wait for
/// <c>replica.lag.time.max.ms</c> as they do in Kafka.
/// </summary>
internal sealed class SilentFollowers : ReceiveActor, IWithTimers
{
    private readonly BrokerId _self;
    private readonly LocalReplicas _replicas;
    private readonly IActorRef _reports;
    private readonly ILogger _log;
    private readonly int _silentChecks;
    private readonly ReplicationPeers _peers;
    private readonly ReachabilityRules _rules;

    /// <summary>The partitions for which the metadata show this broker as unreachable.</summary>
    private List<(TopicImage Topic, PartitionImage Partition)> _unreachable = [];

    /// <summary>The active brokers that fetch from this one, or probe it because it is unreachable.</summary>
    private HashSet<BrokerId> _expected = [];

    private sealed record Check;

    /// <param name="limit">How long a broker may send no fetch.</param>
    /// <param name="reports">The <see cref="OfflineReplicas"/> actor.</param>
    public static Props Props(BrokerId self, TimeSpan limit, LocalReplicas replicas, IActorRef reports, ILogger log) =>
        Akka.Actor.Props.Create(() => new SilentFollowers(self, limit, replicas, reports, log));

    public SilentFollowers(BrokerId self, TimeSpan limit, LocalReplicas replicas, IActorRef reports, ILogger log)
    {
        _self = self;
        _replicas = replicas;
        _reports = reports;
        _log = log;
        _silentChecks = (int)Math.Min(Math.Ceiling(limit / ReachabilityRules.CheckInterval), int.MaxValue);
        _peers = new ReplicationPeers(self);
        _rules = new ReachabilityRules(self, _silentChecks, replicas.Followers.Of);
        Receive<Check>(_ => CheckFollowers());
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), ReachabilityRules.CheckInterval);

    private void CheckFollowers()
    {
        var image = _replicas.Metadata.Current;
        if (_peers.Update(image)) FindExpected(image);
        // Without a controller, this broker itself may be cut off.
        var isAnySilent = _replicas.Followers.Check(_replicas.Metadata.Controller.IsNone ? [] : _expected, _silentChecks);
        foreach (var (topic, partition) in _unreachable)
            if (_rules.IsReachableAgain(image, partition))
                _reports.Tell(FaultReport.Of(topic.Id, partition.Index, _self, ReplicaFaultKind.Unreachable, ReplicaFaultKind.None));
        if (!isAnySilent) return;
        foreach (var replica in _replicas.All)
            if (image.Partition(replica.Partition) is { } partition && partition.Leader == _self)
                Respond(replica, _rules.Decide(image, partition, replica.MinInSync));
    }

    private void FindExpected(MetadataImage image)
    {
        var wasUnreachable = _unreachable.Count > 0;
        _unreachable = [.. _peers.Faulty.Where(each => each.Partition.Health.Has(_self, ReplicaFaultKind.Unreachable))];
        var probing = _unreachable.SelectMany(each => each.Partition.Replicas);
        _expected = [.. _peers.Followers.Concat(probing).Where(broker => broker != _self && image.IsActive(broker))];
        if (wasUnreachable && _unreachable.Count == 0) Log.Reachable(_log);
        else if (!wasUnreachable && _unreachable is [var (topic, partition), ..])
            Log.Unreachable(_log, new TopicPartition(topic.Name, partition.Index));
    }

    private void Respond(LocalReplica replica, SilenceResponse response)
    {
        const ReplicaFaultKind Unreachable = ReplicaFaultKind.Unreachable;
        replica.DropsSilentFollowers = response == SilenceResponse.ShrinkIsr;
        if (response == SilenceResponse.ShrinkIsr && replica.NeedsIsrCheck) replica.Actor.Tell(Replica.CheckInSync.Instance);
        if (response == SilenceResponse.ReportUnreachable)
            _reports.Tell(FaultReport.Of(replica.Topic, replica.Partition.Partition, _self, Unreachable, Unreachable));
    }
}
