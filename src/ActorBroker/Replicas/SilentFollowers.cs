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

    /// <summary>For each other broker, the number of partitions that it follows in sync from this broker in <see cref="_image"/>.</summary>
    private readonly Dictionary<BrokerId, int> _inSync = [];
    private MetadataImage _image = MetadataImage.Empty;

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

    private HashSet<BrokerId> InSyncIn(MetadataImage image)
    {
        foreach (var (_, before, now) in image.TopicsChangedSince(_image))
        {
            Count(before, -1);
            Count(now, 1);
        }
        _image = image;
        return [.. _inSync.Where(broker => broker.Value > 0).Select(broker => broker.Key)];
    }

    private void Count(TopicImage? topic, int step)
    {
        foreach (var partition in topic?.Partitions ?? [])
            foreach (var broker in partition.Leader == _self ? partition.Isr : [])
                if (broker != _self) _inSync[broker] = _inSync.GetValueOrDefault(broker) + step;
    }
}
