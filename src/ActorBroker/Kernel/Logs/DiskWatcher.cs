using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal.Files;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary><c>/user/broker/disk-watcher</c>: runs a <see cref="DiskStallDetector"/> for each data directory, and keeps the faults in the
/// metadata equal to their results. It depends on no replica's actor and never waits for a disk, because both may hang.</summary>
internal sealed class DiskWatcher : ReceiveActor, IWithTimers
{
    private readonly DiskWatcherParts _parts;
    private readonly ReplicationPeers _peers;
    private readonly Dictionary<string, DiskStallDetector> _detectors;

    /// <summary>For each directory, the brokers that the metadata show with a slow disk for one of its partitions. This broker may be
    /// among them.</summary>
    private readonly HashSet<(string Directory, BrokerId Broker)> _slow = [];

    private sealed record Check;

    public static Props Props(DiskWatcherParts parts) => Akka.Actor.Props.Create(() => new DiskWatcher(parts));

    public DiskWatcher(DiskWatcherParts parts)
    {
        _parts = parts;
        _peers = new ReplicationPeers(parts.Broker);
        _detectors = parts.Directories.All.ToDictionary(d => d.Path, _ => new DiskStallDetector(parts.Threshold), StringComparer.Ordinal);
        Receive<Check>(_ =>
        {
            // The published image waits for this broker's replicas, and those on a stalled disk may not respond.
            var hasChanged = _peers.Update(parts.Metadata.Newest);
            if (hasChanged) FindSlowReplicas();
            foreach (var (directory, detector) in _detectors) hasChanged |= CheckDisk(directory, detector);
            if (hasChanged) Report();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart() => Timers.StartPeriodicTimer(new Check(), new Check(), DiskStallDetector.CheckInterval);

    private void FindSlowReplicas()
    {
        _slow.Clear();
        foreach (var (topic, partition) in _peers.Faulty)
            foreach (var replica in partition.Replicas.Where(partition.Health.HasSlowDisk).Where(_peers.Image.IsServing))
                _slow.Add((DirectoryOf(topic, partition), replica));
    }

    /// <returns>Whether the directory's fault has changed.</returns>
    private bool CheckDisk(string directory, DiskStallDetector detector)
    {
        var disk = _parts.Disks.Of(directory);
        var fault = detector.Fault;
        var slowPeers = _slow.Count(each => each.Directory == directory && each.Broker != _parts.Broker);
        detector.Check(disk.Sample(), slowPeers, isAnnounced: _slow.Contains((directory, _parts.Broker)));
        if (detector.NeedsProbe) disk.Probe.Start(_parts.Files, directory);
        LogChange(directory, disk.State, detector.State);
        disk.State = detector.State;
        return detector.Fault != fault;
    }

    private void LogChange(string directory, DiskState before, DiskState now)
    {
        if (now == DiskState.Slow && before < DiskState.Slow) Log.DiskSlow(_parts.Log, directory);
        else if (now == DiskState.Stalled && before != DiskState.Stalled) Log.DiskStalled(_parts.Log, directory, _parts.Threshold);
        else if (now == DiskState.Responsive && before == DiskState.Slow) Log.DiskRecovered(_parts.Log, directory);
    }

    private void Report()
    {
        var self = _parts.Broker;
        var affected = _detectors.Values.All(detector => detector.Fault == ReplicaFaultKind.None) ? _peers.Faulty : AllPartitions();
        foreach (var (topic, partition) in affected)
        {
            var fault = _detectors.GetValueOrDefault(DirectoryOf(topic, partition))?.Fault ?? ReplicaFaultKind.None;
            var isRecorded = fault == ReplicaFaultKind.None ? !partition.Health.HasSlowDisk(self) : partition.Health.Has(self, fault);
            if (!isRecorded) _parts.Reports.Tell(FaultReport.Of(topic.Id, partition.Index, self, ReplicaFaultKind.AnySlowDisk, fault));
        }
    }

    /// <summary>The order is always the same, so that a simulation can be replayed.</summary>
    private IEnumerable<(TopicImage Topic, PartitionImage Partition)> AllPartitions() =>
        _peers.Image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal)
            .SelectMany(topic => topic.Partitions.Where(p => p.Replicas.Contains(_parts.Broker)).Select(p => (topic, p)));

    private string DirectoryOf(TopicImage topic, PartitionImage partition) =>
        _parts.Directories.DirectoryOf(new TopicPartition(topic.Name, partition.Index));
}

/// <summary>The dependencies of a <see cref="DiskWatcher"/>.</summary>
/// <param name="Threshold">The value of <c>log.stall.threshold.ms</c>.</param>
/// <param name="Reports">The <see cref="OfflineReplicas"/> actor.</param>
internal sealed record DiskWatcherParts(
    BrokerId Broker, TimeSpan Threshold, DataDirectories Directories, DiskQueues Disks, ILogFileSystem Files, MetadataCache Metadata,
    IActorRef Reports, ILogger Log);
