using ActorBroker.Core.Configs;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Repair;

/// <summary>
/// Verifies each log in one data directory once per <c>log.scrub.interval.ms</c>, in small, throttled steps. It only detects corruption;
/// the replica requests the repair.
/// </summary>
/// <remarks>Logs that something has cast doubt on come first.</remarks>
internal sealed class LogScrubber : ReceiveActor, IWithTimers
{
    /// <summary>The logs are open by then, and the broker's start has the disk to itself.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan LongestSearchInterval = TimeSpan.FromMinutes(1);

    /// <summary>The scrubber makes up for slow steps and late timers by at most this much, so that it reaches its rate.</summary>
    private static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(20);

    private readonly RepairEnvironment _environment;
    private readonly LogDirectory _directory;
    private readonly DiskQueue _disk;
    private readonly long _intervalMs;
    private readonly RateQuota _quota;

    /// <summary>The scrubs that wait. The first one is in progress.</summary>
    private readonly LinkedList<LogScrub> _scrubs = [];

    /// <summary>The logs that were suspected since the last search, so that a failure that repeats causes only one scrub.</summary>
    private readonly HashSet<PartitionLog> _suspects = [];

    /// <summary>Null until the first search. Only the work on the disk's queue uses it.</summary>
    private ScrubSchedule? _schedule;

    /// <summary>True while work runs on the disk's queue, or waits for the throttle.</summary>
    private bool _isBusy;

    private bool _isSearchDue;

    private enum Tick
    {
        Search,
        Continue,
    }

    private sealed record Found(List<PartitionLog> Due, Exception? Failure = null);

    private sealed record Stepped(LogScrub Scrub, long Bytes, bool HasEnded, Exception? Failure = null);

    public static Props Props(RepairEnvironment environment, LogDirectory directory) =>
        Akka.Actor.Props.Create(() => new LogScrubber(environment, directory));

    public LogScrubber(RepairEnvironment environment, LogDirectory directory)
    {
        _environment = environment;
        _directory = directory;
        _disk = environment.Disks.Of(directory.Path);
        _intervalMs = BrokerConfigs.LogScrubIntervalMs.Of(environment.Settings);
        _quota = new() { PerSecond = BrokerConfigs.LogScrubIoMaxBytesPerSecond.Of(environment.Settings), Burst = Burst };
        Receive<Tick>(tick =>
        {
            if (tick == Tick.Search) _isSearchDue = true;
            else _isBusy = false;
            Continue();
        });
        Receive<SuspectLog>(suspect =>
        {
            if (directory.LogOf(suspect.Log.Partition) == suspect.Log && _suspects.Add(suspect.Log)) Enqueue(suspect.Log, isUrgent: true);
            Continue();
        });
        Receive<Found>(On);
        Receive<Stepped>(On);
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        var interval = TimeSpan.FromMilliseconds(Math.Clamp(_intervalMs / 4, 100, LongestSearchInterval.TotalMilliseconds));
        Timers.StartPeriodicTimer(Tick.Search, Tick.Search, interval < StartDelay ? interval : StartDelay, interval);
    }

    protected override void PostStop()
    {
        // Disposing waits for a step that is running, and so for the disk.
        foreach (var scrub in _scrubs) _disk.Schedule(scrub.Dispose);
    }

    private void Continue()
    {
        if (_isBusy || _environment.Directories.HasFailed(_directory.Path)) return;
        if (_isSearchDue)
        {
            _isSearchDue = false;
            _isBusy = true;
            _disk.RunAsync(Search).PipeTo(Self, failure: cause => new Found([], cause));
        }
        else if (_scrubs.First?.Value is { } scrub)
        {
            _isBusy = true;
            _disk.RunAsync(() => Step(scrub)).PipeTo(Self, failure: cause => new Stepped(scrub, 0, HasEnded: true, cause));
        }
    }

    private Found Search()
    {
        _schedule ??= new(_environment.Files, _directory.Path, _directory.Found.Select(found => found.Partition));
        var due = _schedule.Due(_directory.Logs, _directory.Has, _intervalMs, _environment.NowMs);
        if (!_directory.Reserve.IsFull) _directory.Save(_schedule);
        return new(due);
    }

    private Stepped Step(LogScrub scrub)
    {
        var hasEnded = true;
        try
        {
            var bytes = scrub.Continue();
            hasEnded = scrub.IsDone;
            return new(scrub, bytes, hasEnded);
        }
        finally
        {
            if (hasEnded) scrub.Dispose();
            // A log that can't be read counts too, or it would keep the others waiting.
            if (hasEnded && !scrub.Log.IsClosed) _schedule?.Verified(scrub.Log.Partition, _environment.NowMs);
        }
    }

    private void On(Found found)
    {
        _isBusy = false;
        if (found.Failure is { } failure) Log.ScrubFailed(_environment.Log, failure, _directory.Path);
        var queued = _scrubs.Select(scrub => scrub.Log).ToHashSet();
        _suspects.IntersectWith(queued);
        foreach (var log in found.Due.Where(log => !queued.Contains(log))) Enqueue(log, isUrgent: false);
        _environment.Counts.SetDue(_directory.Path, found.Due.Count);
        Continue();
    }

    private void On(Stepped stepped)
    {
        var scrub = stepped.Scrub;
        var log = scrub.Log;
        if (stepped.HasEnded) _scrubs.Remove(scrub);
        if (stepped.Failure is { } failure && !log.IsClosed) Log.ScrubFailed(_environment.Log, failure, log.Directory);
        if (_environment.Replicas.TryFind(log.TopicId, log.Partition.Partition, out var replica) && !log.IsClosed)
        {
            if (stepped.Failure is { } cause && LogStorageException.IsOfLog(cause)) replica.Actor.Tell(new Replica.StorageFailed(cause));
            if (log.NeedsRepair || log.Damage.IsStale) replica.Actor.Tell(new Replica.CorruptionFound(Offset.None));
            if (stepped.HasEnded && scrub.HasFoundWrongIndex) replica.Actor.Tell(Replica.Maintain.Instance);
        }
        _environment.Counts.Scrubbed(stepped.Bytes);
        _quota.Count(stepped.Bytes, _environment.Now);
        var wait = _quota.WaitAt(_environment.Now);
        _isBusy = wait > TimeSpan.Zero;
        if (_isBusy) Timers.StartSingleTimer(Tick.Continue, Tick.Continue, wait);
        else Continue();
    }

    private void Enqueue(PartitionLog log, bool isUrgent)
    {
        var scrub = new LogScrub(log, LogScrub.AllOf(log)) { YieldsToAppends = !isUrgent, IncludesDeleted = true };
        if (isUrgent) _scrubs.AddFirst(scrub);
        else _scrubs.AddLast(scrub);
    }
}
