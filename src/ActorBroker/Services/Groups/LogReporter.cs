using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Threads;
using Akka.Actor;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Groups;

/// <summary><c>/user/broker/log-reporter</c>: tells the coordinators of groups about the logs that this broker leads. They keep an idle
/// group's offset until the log starts after it, and rewind the offsets that point into lost records. The actor must subscribe to the
/// metadata.</summary>
/// <remarks>A coordinator may be down or loading, so each report is repeated, and applying one twice is harmless.</remarks>
internal sealed class LogReporter : ReceiveActor, IWithTimers
{
    private const int LogsPerMessage = 20_000;

    private static readonly TimeSpan LossInterval = TimeSpan.FromSeconds(1);

    /// <summary>A consumer may commit later records while a report of the high watermark is on its way.</summary>
    private static readonly TimeSpan DeliveryTime = TimeSpan.FromSeconds(2);

    private readonly BrokerParts _parts;
    private readonly Func<BrokerId, ICanTell?> _groupsAt;
    private readonly Func<BrokerId, ICanTell?> _positionsAt;
    private readonly ReportedLosses _losses;
    private MetadataImage _image = MetadataImage.Empty;

    private sealed record ReportStarts;

    private sealed record ReportLosses;

    public static Props Props(BrokerParts parts, Func<BrokerId, ICanTell?> groupsAt, Func<BrokerId, ICanTell?> positionsAt) =>
        Akka.Actor.Props.Create(() => new LogReporter(parts, groupsAt, positionsAt));

    public LogReporter(BrokerParts parts, Func<BrokerId, ICanTell?> groupsAt, Func<BrokerId, ICanTell?> positionsAt)
    {
        _parts = parts;
        _losses = new(parts.Options.Id);
        _groupsAt = groupsAt;
        _positionsAt = positionsAt;
        Receive<MetadataImage>(Update);
        Receive<ReportStarts>(_ =>
        {
            foreach (var starts in Starts().Chunk(LogsPerMessage)) Send(new([.. starts], []), TopicImage.ConsumerOffsets, groupsAt);
        });
        Receive<ReportLosses>(_ => SendLosses());
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _parts.Environment.Time.MonotonicNow();

    protected override void PreStart()
    {
        var interval = BrokerConfigs.OffsetsRetentionCheckInterval.Of(_parts.Options.Settings);
        Timers.StartPeriodicTimer(new ReportStarts(), new ReportStarts(), interval / 2, interval);
        Update(_parts.Metadata.Current);
    }

    private void Update(MetadataImage image)
    {
        if (image.Version <= _image.Version) return;
        var hasNews = false;
        // A mirror fetches its lost records again, and its groups' offsets may be ahead of the copy.
        foreach (var topic in image.TopicsChangedSince(_image).Select(change => change.Now).OfType<TopicImage>())
            foreach (var partition in topic.IsInternal || image.MirrorOf(topic.Name) is not null ? [] : topic.Partitions)
                hasNews |= _losses.Update(new(topic.Id, partition.Index), partition, Now);
        _image = image;
        if (hasNews) SendLosses();
    }

    private IEnumerable<LogStart> Starts() =>
        from replica in _parts.Replicas.All
        where replica.LogStart > Offset.Zero && _image.Partition(replica.Partition)?.Leader == _parts.Options.Id
        orderby replica.Topic.Value, replica.Partition.Partition
        select new LogStart(new(replica.Topic, replica.Partition.Partition), replica.LogStart);

    private void SendLosses()
    {
        var losses = _losses.Due(_image, Now);
        if (losses.Count > 0) Timers.StartSingleTimer(new ReportLosses(), new ReportLosses(), LossInterval);
        // Without the lease, another broker may lead, and its log may be longer.
        if (!_parts.Metadata.Lease.IsHeld) return;
        foreach (var ends in losses.SelectMany(loss => EndsOf(loss.Log, loss.From)).Chunk(LogsPerMessage))
        {
            Send(new([], [.. ends]), TopicImage.ConsumerOffsets, _groupsAt);
            Send(new([], [.. ends]), TopicImage.ShareGroupState, _positionsAt);
        }
    }

    private ImmutableArray<LogEndAfterLoss> EndsOf(TopicIdPartition log, Offset lostFrom)
    {
        if (!_parts.Replicas.TryFind(log.Topic, log.Partition, out var replica) || replica.Led is not { } led) return [];
        if (_image.Partition(replica.Partition)?.LeaderEpoch != led.Epoch) return [];
        var resumeAt = lostFrom.IsNone ? led.LogEnd : Offset.Min(lostFrom, led.LogEnd);
        return
        [
            new(log, led.Epoch, led.LogEnd, (long)(Now - led.At).TotalMilliseconds, resumeAt),
            // A consumer that has not noticed the loss may have committed its old position since.
            new(log, led.Epoch, Offset.Max(led.LogEnd, replica.HighWatermark), (long)DeliveryTime.TotalMilliseconds, resumeAt),
        ];
    }

    /// <param name="topic">The internal topic whose leaders are the coordinators.</param>
    private void Send(LogsReported report, string topic, Func<BrokerId, ICanTell?> actorAt)
    {
        var coordinators = _image.Topic(topic)?.Partitions.Select(partition => partition.Leader).Distinct() ?? [];
        foreach (var broker in coordinators)
            if (_image.Runs(broker, MetadataVersion.V10)) actorAt(broker)?.Tell(report, Self);
    }
}
