using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Journal;
using ActorBroker.Journal.Retention;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Retention;

/// <summary><c>/user/broker/consumed-records</c>: deletes the records of topics with <c>retention.consumed=true</c> that all groups have
/// consumed, in the partitions that this broker leads. For each check it asks the coordinators of all groups. It deletes nothing until all
/// have answered, and keeps nothing from one check to the next, so any leader can continue.</summary>
/// <remarks>Between two full checks, more frequent checks give the disk space of queues back. They skip small logs and delete only whole
/// segments, because any other log start rewrites the checkpoints of the whole data directory. Each check also finds the finished
/// messages behind an unfinished one, for the <see cref="QueueCompaction"/> of leaders and followers.</remarks>
internal sealed class ConsumedRecords : ReceiveActor, IWithTimers
{
    private readonly BrokerParts _parts;
    private readonly QueueCompaction _compaction;

    /// <summary>The time between two checks of any kind.</summary>
    private readonly TimeSpan _interval;

    /// <summary>The time between two full checks.</summary>
    private readonly TimeSpan _fullInterval;

    /// <summary>From this time on all checks are full checks, until one has completed.</summary>
    private TimeSpan _fullCheckAt;

    /// <summary>The topics of the current check.</summary>
    private ImmutableArray<TopicId> _topics = [];

    /// <summary>True if the current check covers all topics that this broker leads, and not only <see cref="_queueLogs"/>.</summary>
    private bool _isFull;

    /// <summary>The large logs of queues among <see cref="_topics"/>, including those that this broker follows.</summary>
    private Dictionary<TopicId, PartitionLog> _queueLogs = [];

    private FinishedMessages _finished = new();
    private ConsumedOffsets _offsets = new();

    /// <summary>The number of the current check.</summary>
    private long _check;

    /// <summary>The number of coordinators that have not responded in the current check.</summary>
    private int _missing;

    private sealed record Check;

    /// <param name="groupsAt">Returns the coordinators of consumer groups on a broker, or null if its node is not known.</param>
    /// <param name="positionsAt">Does the same for the coordinators of positions.</param>
    public static Props Props(BrokerParts parts, Func<BrokerId, ICanTell?> groupsAt, Func<BrokerId, ICanTell?> positionsAt) =>
        Akka.Actor.Props.Create(() => new ConsumedRecords(parts, groupsAt, positionsAt));

    public ConsumedRecords(BrokerParts parts, Func<BrokerId, ICanTell?> groupsAt, Func<BrokerId, ICanTell?> positionsAt)
    {
        _parts = parts;
        _compaction = new(parts.Options.Id);
        _fullInterval = BrokerConfigs.LogRetentionCheckInterval.Of(parts.Options.Settings);
        var ofQueues = BrokerConfigs.QueueRetentionCheckInterval.Of(parts.Options.Settings);
        _interval = ofQueues < _fullInterval ? ofQueues : _fullInterval;
        ScheduleFullCheck();
        Receive<Check>(_ =>
        {
            var image = parts.Metadata.Current;
            BeginCheck(image);
            if (_topics.IsEmpty) return;
            Ask(image.Topic(TopicImage.ConsumerOffsets), groupsAt, image.Version);
            Ask(image.Topic(TopicImage.ShareGroupState), positionsAt, image.Version);
        });
        Receive<ConsumedFound>(
            found =>
            {
                foreach (var topic in found.Topics) _offsets.Add(topic);
                foreach (var epoch in found.Epochs) _offsets.AddEpoch(epoch);
                _finished.Add(found.Topics, found.Queues);
                if (--_missing > 0) return;
                Delete();
                // Without the lease, this broker may not know that it has left an ISR.
                if (parts.Metadata.Lease.IsHeld) _compaction.Update(_queueLogs.Values, _finished, parts.Metadata.Current);
                else _compaction.Clear();
            },
            found => found.Check == _check);
        ReceiveAny(static _ => { }); // Late answers and the answers of replicas are ignored. After a failure, the next check tries again.
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _parts.Environment.Time.MonotonicNow();

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), _interval);

    /// <summary>Until the position store exists, no coordinator can speak for a queue, an exchange or a sink.</summary>
    private static bool DeletesConsumed(TopicImage topic, MetadataImage image) =>
        TopicConfigs.RetentionConsumed.Of(image, topic.Name) && image.MirrorOf(topic.Name) is null
        // The controller rejects this config for kinds such as journals. Check again, because deletion can't be undone.
        && TopicKinds.Of(image.RoleOf(topic.Name).Kind).AllowsInitially(TopicConfigs.RetentionConsumed, "true")
        && (image.Topic(TopicImage.ShareGroupState) is not null || !PositionOwners.Of(image, topic).Any());

    private bool IsLed(PartitionImage partition) => partition.Leader == _parts.Options.Id;

    private void BeginCheck(MetadataImage image)
    {
        _isFull = Now >= _fullCheckAt;
        _queueLogs = LargeQueueLogs(image);
        var led = _isFull ? image.Topics.Values.Where(topic => topic.Partitions.Any(IsLed) && DeletesConsumed(topic, image)) : [];
        _topics = [.. led.Select(static topic => topic.Id).Union(_queueLogs.Keys)];
        if (_missing > 0 || _topics.IsEmpty) _compaction.Clear();
        if (_topics.IsEmpty && _isFull) ScheduleFullCheck();
        _check++;
        _missing = 0;
        _offsets = new();
        _finished = new();
    }

    /// <summary>Chooses the last tick within the interval.</summary>
    private void ScheduleFullCheck() => _fullCheckAt = Now + (_fullInterval - _interval);

    /// <summary>The order is always the same, so that a simulation can be replayed.</summary>
    private Dictionary<TopicId, PartitionLog> LargeQueueLogs(MetadataImage image) => _parts.Directories.Logs()
        .Select(static each => each.Log)
        .Where(static log => log.SegmentCount > 1 || log.SizeBytes >= RetentionPolicy.MinDrainedBytes)
        .Where(log => image.Topic(log.TopicId) is { } topic && image.RoleOf(topic.Name).Kind == TopicKind.Queue
            && DeletesConsumed(topic, image) && (log.Config.CompactsFinished || topic.Partitions.Any(IsLed)))
        .OrderBy(static log => log.Partition.Topic, StringComparer.Ordinal)
        .DistinctBy(static log => log.TopicId) // A log that moves to another disk may be in both directories for a moment.
        .ToDictionary(static log => log.TopicId);

    /// <param name="coordinators">The coordinators' topic, or null if there are no such groups yet.</param>
    private void Ask(TopicImage? coordinators, Func<BrokerId, ICanTell?> brokerAt, long imageVersion)
    {
        foreach (var partition in coordinators?.Partitions ?? [])
        {
            _missing++;
            var find = new FindConsumed(_check, partition.Index, _topics) { ImageVersion = imageVersion };
            if (!partition.Leader.IsNone) brokerAt(partition.Leader)?.Tell(find, Self);
        }
    }

    private void Delete()
    {
        if (_isFull) ScheduleFullCheck();
        foreach (var id in _topics)
        {
            foreach (var partition in _parts.Metadata.Current.Topic(id)?.Partitions ?? [])
            {
                if (!IsLed(partition) || !_parts.Replicas.TryFind(id, partition.Index, out var replica)) continue;
                var end = _offsets.Of(id, partition.Index, replica.HighWatermark);
                if (!_isFull) end = _queueLogs[id].ReclaimableEnd(end);
                var delete = new Replica.DeleteRecords(end) { LastEpoch = _offsets.LastEpochOf(id, partition.Index) };
                if (end > replica.LogStart) replica.Actor.Tell(delete, Self);
            }
        }
    }
}
