using ActorBroker.Configuration;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Metadata;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>
/// <c>/user/broker/logs</c>: schedules periodic log tasks: maintenance, checkpoints, the removal of deleted partitions, disk space checks,
/// and a <see cref="LogCleaner"/> for each data directory. When a directory fails, it sends <see cref="Replica.StorageFailed"/> to its
/// replicas; when all have failed, it stops and takes the broker down with it. It never blocks on disk I/O.
/// </summary>
internal sealed class LogManager : ReceiveActor, IWithTimers
{
    private enum Tick
    {
        Maintain,
        Checkpoint,
        Probe,
        RemoveDeleted,
        RetryDeferred,
        CheckRoom,
        MaintainFull,
    }

    private static readonly TimeSpan RoomInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan DeferredInterval = TimeSpan.FromSeconds(5);

    /// <summary>An operator who lowers the retention for a full disk must not wait for the usual maintenance.</summary>
    private static readonly TimeSpan FullMaintenanceInterval = TimeSpan.FromSeconds(5);

    /// <summary>For each directory, the <see cref="DiskReserve.Changes"/> that was last announced to its replicas.</summary>
    private readonly Dictionary<LogDirectory, int> _roomChanges = [];

    /// <summary>Work that waits for a disk or runs. It is not started again meanwhile.</summary>
    private readonly HashSet<(LogDirectory, Tick)> _running = [];
    private readonly DataDirectories _directories;
    private readonly DiskQueues _disks;
    private readonly IReplicaRegion _region;
    private readonly LogOptions _options;
    private readonly TimeProvider _time;
    private readonly ClusterClock _clock;
    private readonly ILogger _log;
    private readonly List<IActorRef> _cleaners = [];

    /// <summary>The value of <c>log.cleaner.backoff.ms</c> that the cleaners use.</summary>
    private TimeSpan _cleanerBackoff;

    private sealed record Done(LogDirectory Directory, Tick Tick);

    public static Props Props(
        DataDirectories directories, DiskQueues disks, IReplicaRegion region, LogOptions options, TimeProvider time, ILogger log,
        ClusterClock clock) =>
        Akka.Actor.Props.Create(() => new LogManager(directories, disks, region, options, time, log, clock));

    public LogManager(
        DataDirectories directories, DiskQueues disks, IReplicaRegion region, LogOptions options, TimeProvider time, ILogger log,
        ClusterClock clock)
    {
        _clock = clock;
        _directories = directories;
        _disks = disks;
        _region = region;
        _options = options;
        _time = time;
        _log = log;
        Receive<DirectoryFailed>(On);
        Receive<MetadataImage>(image =>
        {
            directories.Record(image.MetadataVersion);
            UpdateCleaners(image);
        });
        Receive<Done>(done =>
        {
            _running.Remove((done.Directory, done.Tick));
            AnnounceRoom(done.Directory);
        });
        Receive<Tick>(tick =>
        {
            switch (tick)
            {
                case Tick.Maintain:
                    foreach (var directory in directories.All) TellAll(directory, Replica.Maintain.Instance);
                    break;
                case Tick.Checkpoint:
                    OnEachDisk(tick, directories.WriteCheckpoints);
                    break;
                case Tick.Probe:
                    OnEachDisk(tick, directories.Probe);
                    break;
                case Tick.RemoveDeleted:
                    OnEachDisk(tick, directories.RemoveDeleted);
                    break;
                case Tick.RetryDeferred:
                    OnEachDisk(tick, directories.RetryDeferred);
                    break;
                case Tick.CheckRoom:
                    foreach (var directory in directories.Healthy) AnnounceRoom(directory); // The check may wait for a busy disk.
                    OnEachDisk(tick, directories.CheckRoom);
                    break;
                case Tick.MaintainFull:
                    foreach (var directory in directories.Healthy.Where(d => d.Reserve.IsFull))
                        TellAll(directory, Replica.Maintain.Instance);
                    break;
            }
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        var self = Self;
        _directories.WhenFailed(failed => self.Tell(failed, ActorRefs.NoSender));
        Timers.StartPeriodicTimer(Tick.Maintain, Tick.Maintain, _options.MaintenanceInterval);
        Timers.StartPeriodicTimer(Tick.Checkpoint, Tick.Checkpoint, _options.CheckpointInterval);
        Timers.StartPeriodicTimer(Tick.Probe, Tick.Probe, _options.ProbeInterval);
        Timers.StartPeriodicTimer(Tick.RemoveDeleted, Tick.RemoveDeleted, TimeSpan.FromSeconds(1), _options.DeleteDelay);
        Timers.StartPeriodicTimer(Tick.RetryDeferred, Tick.RetryDeferred, DeferredInterval);
        Timers.StartPeriodicTimer(Tick.CheckRoom, Tick.CheckRoom, TimeSpan.Zero, RoomInterval);
        Timers.StartPeriodicTimer(Tick.MaintainFull, Tick.MaintainFull, FullMaintenanceInterval);
        if (_options.Cleaner is { } cleaner) StartCleaners(cleaner);
    }

    private void StartCleaners(CleanerOptions options)
    {
        _cleanerBackoff = options.Backoff;
        var quota = new RateQuota { PerSecond = options.BytesPerSecond };
        for (var i = 0; i < _directories.All.Length; i++)
        {
            var directory = _directories.All[i];
            IEnumerable<PartitionLog> Logs() => _directories.HasFailed(directory.Path) ? [] : directory.Logs;
            var parts = new CleanerParts(directory.Path, Logs, _disks, _region, quota, _time, _log) { Clock = _clock };
            _cleaners.Add(Context.ActorOf(LogCleaner.Props(parts, options), $"cleaner-{i}"));
        }
    }

    private void UpdateCleaners(MetadataImage image)
    {
        var backoff = _options.CleanerBackoffAt(image);
        if (backoff == _cleanerBackoff) return;
        _cleanerBackoff = backoff;
        foreach (var cleaner in _cleaners) cleaner.Tell(new LogCleaner.ChangeBackoff(backoff));
    }

    private void OnEachDisk(Tick tick, Action<LogDirectory> work)
    {
        foreach (var directory in _directories.Healthy)
        {
            if (!_running.Add((directory, tick))) continue;
            var self = Self;
            var done = new Done(directory, tick);
            _disks.Of(directory.Path).Schedule(() =>
            {
                try
                {
                    work(directory);
                }
                finally
                {
                    self.Tell(done, ActorRefs.NoSender);
                }
            });
        }
    }

    private void AnnounceRoom(LogDirectory directory)
    {
        var changes = directory.Reserve.Changes;
        if (changes == _roomChanges.GetValueOrDefault(directory)) return;
        _roomChanges[directory] = changes;
        if (directory.Reserve.IsFull) Log.DirectoryIsFull(_log, directory.Path);
        else Log.DirectoryHasRoom(_log, directory.Path);
        TellAll(directory, Replica.FreeSpaceChanged.Instance);
    }

    /// <summary>The order is always the same, so that a simulation can be replayed.</summary>
    private void TellAll(LogDirectory directory, object message)
    {
        foreach (var log in directory.Logs.OrderBy(l => l.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(l => l.Partition.Partition))
            _region.Tell(new ReplicaId(log.TopicId, log.Partition.Partition), message, Self);
    }

    private void On(DirectoryFailed failed)
    {
        TellAll(failed.Directory, new Replica.StorageFailed(failed.Cause));
        if (!_directories.AllFailed) return;
        Log.AllFailed(_log);
        Context.Stop(Self); // The guardian stops the broker when one of its parts stops.
    }
}
