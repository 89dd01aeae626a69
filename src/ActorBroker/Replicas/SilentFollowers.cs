using System.Collections.Frozen;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary><c>/user/broker/silent-followers</c>: makes leaders check their ISR when a follower's broker sends no fetches at all. The
/// controller still receives that broker's heartbeats, so the link between the two brokers is cut, and writes need not wait for
/// <c>replica.lag.time.max.ms</c> as they do in Kafka.</summary>
internal sealed class SilentFollowers : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly BrokerId _self;
    private (MetadataImage? Image, FrozenSet<BrokerId> InSync) _followers = (null, []);

    private sealed record Check;

    /// <param name="limit">How long a broker may send no fetch.</param>
    public static Props Props(BrokerId self, TimeSpan limit, LocalReplicas replicas) =>
        Akka.Actor.Props.Create(() => new SilentFollowers(self, limit, replicas));

    public SilentFollowers(BrokerId self, TimeSpan limit, LocalReplicas replicas)
    {
        _self = self;
        var checks = (int)Math.Min(Math.Ceiling(limit / Interval), int.MaxValue);
        Receive<Check>(_ =>
        {
            // Without a controller, this broker itself may be cut off.
            var image = replicas.Metadata.Current;
            if (!replicas.Followers.Check(replicas.Metadata.Controller.IsNone ? [] : InSyncIn(image), checks)) return;
            foreach (var replica in replicas.All)
                if (replica.NeedsIsrCheck && image.Partition(replica.Partition) is { } partition && partition.Leader == self
                    && partition.Isr.Any(replicas.Followers.IsSilent))
                    replica.Actor.Tell(Replica.CheckInSync.Instance);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), Interval);

    private FrozenSet<BrokerId> InSyncIn(MetadataImage image)
    {
        if (!ReferenceEquals(image, _followers.Image))
            _followers = (image, image.Topics.Values.SelectMany(topic => topic.Partitions).Where(partition => partition.Leader == _self)
                .SelectMany(partition => partition.Isr).Where(broker => broker != _self).ToFrozenSet());
        return _followers.InSync;
    }
}
