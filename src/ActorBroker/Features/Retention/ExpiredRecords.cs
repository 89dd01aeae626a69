using System.Collections.Immutable;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Groups;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Actor;
using static ActorBroker.Coordinators.ConsumedMessages;

namespace ActorBroker.Retention;

/// <summary><c>/user/broker/expired-records</c>: tells leaders which of their expired records they may delete. For each check it asks the
/// coordinators of sinks, backups and dead letters, and it keeps nothing from one check to the next.</summary>
/// <remarks>A log is released only if all coordinators that it depends on have responded. Otherwise its leader asks again at its next
/// maintenance.</remarks>
internal sealed class ExpiredRecords : ReceiveActor, IWithTimers
{
    /// <summary>The logs of one check must fit into a message between brokers, with their responses.</summary>
    private const int MaxLogsPerCheck = 5000;

    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(5);

    private static readonly Replica.RetentionRelease Unneeded = new(new(long.MaxValue), "the next check");

    private readonly BrokerParts _parts;
    private readonly Coordinators _coordinators;

    /// <summary>The requests for the next check, at most one for each log, with whether the log has dead letters.</summary>
    private readonly Dictionary<TopicIdPartition, bool> _requested = [];

    /// <summary>The logs of the current check, with the lowest offset that is needed so far.</summary>
    private readonly Dictionary<TopicIdPartition, Replica.RetentionRelease> _releases = [];

    /// <summary>The queries of the current check that have no response yet, by their number.</summary>
    private readonly Dictionary<long, ImmutableArray<TopicIdPartition>> _open = [];

    private long _lastQuery;

    /// <summary>Each function returns an actor on a broker, or null if the broker's node is not known.</summary>
    public sealed record Coordinators(
        Func<BrokerId, ICanTell?> OfGroups, Func<BrokerId, ICanTell?> OfPositions, Func<BrokerId, ICanTell?> OfBackups);

    /// <summary>The published image is now at least as new as the one that made the replica ask.</summary>
    private sealed record Published(Replica.RecordsExpired Request);

    private sealed record TimedOut;

    public static Props Props(BrokerParts parts, Coordinators coordinators) =>
        Akka.Actor.Props.Create(() => new ExpiredRecords(parts, coordinators));

    public ExpiredRecords(BrokerParts parts, Coordinators coordinators)
    {
        _parts = parts;
        _coordinators = coordinators;
        // A replica applies an image before it is published. While the broker starts, the published one has no sinks or backups at all.
        Receive<Replica.RecordsExpired>(expired =>
            parts.Metadata.WhenAtLeastAsync(parts.Metadata.Newest.Version).PipeTo(Self, success: () => new Published(expired)));
        Receive<Published>(published =>
        {
            _requested[published.Request.Log] = published.Request.HasDeadLetters;
            if (_open.Count == 0) Continue();
        });
        Receive<NeededFound>(found =>
        {
            if (!_open.Remove(found.Check)) return; // Its check has timed out.
            foreach (var need in found.Needs) Keep(need);
            if (_open.Count == 0) Continue();
        });
        Receive<TimedOut>(_ =>
        {
            foreach (var log in _open.Values.SelectMany(logs => logs)) Keep(new(log, Offset.Zero, ReplicaRetention.UnknownHolder));
            _open.Clear();
            Continue();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private void Keep(NeededRecords need)
    {
        if (_releases.TryGetValue(need.Log, out var release) && need.From < release.Below)
            _releases[need.Log] = new(need.From, need.Holder);
    }

    /// <summary>Completes the current check, and begins the next ones until one has to wait.</summary>
    private void Continue()
    {
        Timers.CancelAll();
        do
        {
            foreach (var (log, release) in _releases)
                if (_parts.Replicas.TryFind(log.Topic, log.Partition, out var replica))
                    replica.Actor.Tell(new Replica.Maintain { Release = release }, Self);
            _releases.Clear();
            if (_requested.Count == 0) return;
            Begin(_parts.Metadata.Current);
        }
        while (_open.Count == 0);
        Timers.StartSingleTimer(new TimedOut(), new TimedOut(), CheckTimeout);
    }

    private void Begin(MetadataImage image)
    {
        ImmutableArray<TopicIdPartition> logs = [.. _requested.Keys.Take(MaxLogsPerCheck)];
        var withDeadLetters = logs.RemoveAll(log => !_requested[log]);
        foreach (var log in logs)
        {
            _requested.Remove(log);
            _releases.Add(log, Unneeded);
        }

        if (image.Topic(TopicImage.ShareGroupState) is { } positions)
            foreach (var partition in positions.Partitions) Ask(_coordinators.OfPositions, partition.Leader, partition.Index, logs);
        else
            foreach (var log in logs)
                foreach (var sink in image.SinksOf(log.Topic)) Keep(new(log, Offset.Zero, $"sink '{sink.Name}'"));

        if (!image.Backups.IsEmpty) Ask(_coordinators.OfBackups, BackupRules.CoordinatorOf(image), partition: 0, logs);

        if (image.Topic(TopicImage.ConsumerOffsets) is not { } offsets)
            foreach (var log in withDeadLetters) Keep(new(log, Offset.Zero, RedriveQuery.Holder));
        else if (!withDeadLetters.IsEmpty)
        {
            var partition = offsets.Partitions[JavaStringHash.PartitionOf(DeadLetterInfo.RedriveGroup, offsets.Partitions.Length)];
            Ask(_coordinators.OfGroups, partition.Leader, partition.Index, withDeadLetters);
        }

        void Ask(Func<BrokerId, ICanTell?> actorAt, BrokerId broker, int partition, ImmutableArray<TopicIdPartition> about)
        {
            _open.Add(++_lastQuery, about);
            if (image.Runs(broker, MetadataVersion.V10))
                actorAt(broker)?.Tell(new FindNeeded(_lastQuery, partition, image.Version, about), Self);
        }
    }
}
