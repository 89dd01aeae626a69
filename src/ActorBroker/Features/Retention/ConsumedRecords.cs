using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Retention;

/// <summary><c>/user/broker/consumed-records</c>: deletes the records of topics with <c>retention.consumed=true</c> that all groups have
/// consumed, in the partitions that this broker leads. For each check it asks the coordinators of all groups. It deletes nothing until all
/// have answered, and keeps nothing from one check to the next, so any leader can continue.</summary>
internal sealed class ConsumedRecords : ReceiveActor, IWithTimers
{
    private readonly BrokerId _self;
    private readonly MetadataCache _metadata;
    private readonly LocalReplicas _replicas;
    private readonly TimeSpan _interval;
    private ImmutableArray<TopicId> _topics = [];
    private ConsumedOffsets _offsets = new();
    private long _check;
    private int _missing;

    private sealed record Check;

    /// <param name="groupsAt">Returns the coordinators of consumer groups on a broker, or null if its node is not known.</param>
    /// <param name="positionsAt">Does the same for the coordinators of positions.</param>
    /// <param name="interval">The value of <c>log.retention.check.interval.ms</c>.</param>
    public static Props Props(
        BrokerId self, MetadataCache metadata, LocalReplicas replicas, Func<BrokerId, ICanTell?> groupsAt,
        Func<BrokerId, ICanTell?> positionsAt, TimeSpan interval) =>
            Akka.Actor.Props.Create(() => new ConsumedRecords(self, metadata, replicas, groupsAt, positionsAt, interval));

    public ConsumedRecords(
        BrokerId self, MetadataCache metadata, LocalReplicas replicas, Func<BrokerId, ICanTell?> groupsAt,
        Func<BrokerId, ICanTell?> positionsAt, TimeSpan interval)
    {
        (_self, _metadata, _replicas, _interval) = (self, metadata, replicas, interval);
        Receive<Check>(_ =>
        {
            var image = metadata.Current;
            _topics = [.. image.Topics.Values.Where(topic => DeletesConsumed(topic, image) && topic.Partitions.Any(IsLed))
                .Select(topic => topic.Id)];
            (_check, _missing, _offsets) = (_check + 1, 0, new());
            if (_topics.IsEmpty) return;
            Ask(image.Topic(TopicImage.ConsumerOffsets), groupsAt);
            Ask(image.Topic(TopicImage.ShareGroupState), positionsAt);
        });
        Receive<ConsumedFound>(
            found =>
            {
                foreach (var topic in found.Topics) _offsets.Add(topic);
                if (--_missing == 0) Delete();
            },
            found => found.Check == _check);
        ReceiveAny(static _ => { }); // Late answers and the answers of replicas are ignored. After a failure, the next check tries again.
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), _interval);

    /// <summary>Until the position store exists, no coordinator can speak for a queue, an exchange or a sink.</summary>
    private static bool DeletesConsumed(TopicImage topic, MetadataImage image) =>
        TopicConfigs.RetentionConsumed.Of(image, topic.Name)
        // An earlier release accepted this config for a journal.
        && TopicKinds.Of(image.RoleOf(topic.Name).Kind).AllowsInitially(TopicConfigs.RetentionConsumed, "true")
        && (image.Topic(TopicImage.ShareGroupState) is not null || !PositionOwners.Of(image, topic).Any());

    private bool IsLed(PartitionImage partition) => partition.Leader == _self;

    /// <param name="coordinators">The coordinators' topic, or null if there are no such groups yet.</param>
    private void Ask(TopicImage? coordinators, Func<BrokerId, ICanTell?> brokerAt)
    {
        foreach (var partition in coordinators?.Partitions ?? [])
        {
            _missing++;
            if (!partition.Leader.IsNone) brokerAt(partition.Leader)?.Tell(new FindConsumed(_check, partition.Index, _topics), Self);
        }
    }

    private void Delete()
    {
        foreach (var id in _topics)
        {
            foreach (var partition in _metadata.Current.Topic(id)?.Partitions ?? [])
            {
                if (!IsLed(partition) || !_replicas.TryFind(id, partition.Index, out var replica)) continue;
                var end = _offsets.Of(id, partition.Index, replica.HighWatermark);
                if (end > replica.LogStart) replica.Actor.Tell(new Replica.DeleteRecords(end), Self);
            }
        }
    }
}
