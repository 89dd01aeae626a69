using ActorBroker.Configuration;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Compaction;
using ActorBroker.Journal.Files;
using ActorBroker.Metadata;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>
/// Compacts the logs in one data directory one at a time, starting with the log that has the highest ratio of uncompacted bytes. Leaders
/// and followers compact independently, but remove tombstones and markers only below <c>RemovableBelow</c>.
/// </summary>
/// <remarks>It reads and writes files on <c>log-dispatcher</c>, about a megabyte at a time, so that the disk's other work continues in
/// between. The log's owner, the replica, only replaces the old segments by the new ones (<see cref="Replica.ReplaceSegments"/>).</remarks>
internal sealed class LogCleaner : ReceiveActor, IWithTimers
{
    /// <summary>The delays before a failed compaction is retried. Each further failure doubles the delay, because each attempt reads the
    /// log in vain if the cause persists.</summary>
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMinutes(5), MaxRetryDelay = TimeSpan.FromDays(1);

    private readonly CleanerParts _parts;
    private readonly CleanerOptions _options;
    private readonly DiskQueue _disk;

    /// <summary>Logs whose last compaction has failed.</summary>
    private readonly Dictionary<PartitionLog, Retry> _failed = [];

    /// <summary>The logs of queues that the last search has found. They have no dirty ratio, so each gets a turn before the next
    /// search.</summary>
    private readonly Queue<PartitionLog> _dueQueues = new();

    private State _state;
    private ChangeBackoff? _changedBackoff;
    private LogCompaction? _compaction;
    private CompactedSegment? _compacted;

    private enum State
    {
        Idle,

        /// <summary>Work runs on the disk's queue, or waits for the throttle. A message follows.</summary>
        Works,

        /// <summary>The replica replaces segments of its log by <see cref="_compacted"/>.</summary>
        AwaitsReplica,
    }

    private enum Tick
    {
        Search,
        Continue,
    }

    /// <summary><c>log.cleaner.backoff.ms</c> has changed. The wait for the next search begins again.</summary>
    public sealed record ChangeBackoff(TimeSpan Backoff);

    /// <param name="Delay">The time between the failure and <paramref name="At"/>.</param>
    private readonly record struct Retry(TimeSpan At, TimeSpan Delay);

    /// <param name="Log">The log to compact, or null if no log needs compaction.</param>
    private sealed record Found(PartitionLog? Log, CompactionRange Range, Exception? Failure)
    {
        public List<PartitionLog> DueQueues { get; init; } = [];
    }

    /// <param name="Step">The step, or null if the compaction is done or has failed.</param>
    private sealed record Stepped(CompactionStep? Step, Exception? Failure);

    /// <summary>The last compaction has removed its unused files.</summary>
    /// <param name="IsRefused">True if the replica did not replace its segments.</param>
    private sealed record Ended(bool IsRefused, Exception? Failure);

    public static Props Props(CleanerParts parts, CleanerOptions options) => Akka.Actor.Props.Create(() => new LogCleaner(parts, options));

    public LogCleaner(CleanerParts parts, CleanerOptions options)
    {
        _parts = parts;
        _options = options;
        _disk = parts.Disks.Of(parts.Directory);
        Receive<Tick>(tick =>
        {
            if (tick == Tick.Continue) Continue();
            else if (_state == State.Idle) Search();
            // The replica has stopped, so it may not answer.
            else if (_state == State.AwaitsReplica && _compaction!.IsOutdated) End();
        });
        Receive<ChangeBackoff>(change =>
        {
            _changedBackoff = change;
            Timers.StartPeriodicTimer(Tick.Search, Tick.Search, change.Backoff);
        });
        Receive<Found>(On);
        Receive<Stepped>(On);
        Receive<Replica.SegmentsReplaced>(replaced =>
        {
            if (_state != State.AwaitsReplica || replaced.By != _compacted) return;
            if (replaced.Succeeded) ContinueWhenAllowed();
            else End(isRefused: true);
        });
        Receive<Ended>(ended =>
        {
            if (ended.Failure is { } failure) Log.CleanerFailed(_parts.Log, failure, _parts.Directory);
            if (ended.IsRefused) _state = State.Idle; // The replica would probably refuse an immediate retry.
            else Search(); // Other logs may be due.
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _parts.Time.MonotonicNow();

    /// <summary>A wrong clock must not shorten <c>delete.retention.ms</c> or <c>min.compaction.lag.ms</c>.</summary>
    private long NowMs => _parts.Clock.CorrectedMs(_parts.Time.GetUtcNow().ToUnixTimeMilliseconds());

    protected override void PreStart() => Timers.StartPeriodicTimer(Tick.Search, Tick.Search, _options.Backoff);

    protected override void PreRestart(Exception reason, object message)
    {
        if (_changedBackoff is not null) Self.Tell(_changedBackoff); // The next instance has only the static value.
        base.PreRestart(reason, message);
    }

    private void Search()
    {
        foreach (var log in _failed.Keys) // .NET allows removing during the enumeration.
            if (log.IsClosed) _failed.Remove(log);
        var skipped = _failed.Where(entry => entry.Value.At > Now).Select(entry => entry.Key).ToHashSet();
        var nowMs = NowMs;
        var self = Self;
        var hasTurn = _dueQueues.TryDequeue(out var queue);
        Run(() =>
        {
            var logs = queue is null ? _parts.Logs().Where(IsCandidate).OrderBy(NameOf, StringComparer.Ordinal).ToList() : [queue];
            var dirtiest = new Found(null, default, null);
            List<PartitionLog> dueQueues = [];
            foreach (var log in logs)
            {
                if (log.IsClosed || log.IsAbandoned || log.IsOffline || skipped.Contains(log)) continue;
                try
                {
                    if (log.MustRollForCompaction(nowMs) || log.MustUnlinkForCompaction(nowMs))
                        _parts.Region.Tell(IdOf(log), Replica.Maintain.Instance, self);
                    if (log.FindDirty(nowMs) is not { } range) continue;
                    if (range.Finished is not null && !hasTurn) dueQueues.Add(log);
                    else if (dirtiest.Log is null || range.DirtyRatio > dirtiest.Range.DirtyRatio) dirtiest = new(log, range, null);
                }
                catch (Exception e) // Even a bug must not stop the compaction of other logs.
                {
                    return new Found(log, default, e);
                }
            }
            return dirtiest with { DueQueues = dueQueues };
        });
    }

    private static bool IsCandidate(PartitionLog log) => log.Config.CleanupCompact || log.Finished is not null;

    /// <summary>The cleaner searches the logs in the order of their names, so that a simulation can be replayed.</summary>
    private static string NameOf(PartitionLog log) => log.Partition.ToString();

    private void On(Found found)
    {
        foreach (var queue in found.DueQueues) _dueQueues.Enqueue(queue);
        if (found.Log is not { } log)
        {
            if (_dueQueues.Count > 0) Search();
            else _state = State.Idle;
        }
        else if (found.Failure is { } failure)
        {
            if (!log.IsClosed) Report(log, failure);
            Search();
        }
        else
        {
            _compaction = new LogCompaction(log, found.Range, _options.KeyBytes, NowMs);
            ContinueWhenAllowed();
        }
    }

    private void ContinueWhenAllowed()
    {
        _state = State.Works;
        var wait = _parts.Quota.WaitAt(Now);
        if (wait > TimeSpan.Zero) Timers.StartSingleTimer(Tick.Continue, Tick.Continue, wait);
        else Continue();
    }

    private void Continue()
    {
        var compaction = _compaction!;
        Run(() =>
        {
            try
            {
                return new Stepped(compaction.Continue(), null);
            }
            catch (Exception e) // The actor reports the failure, and compacts other logs.
            {
                return new Stepped(null, e);
            }
        });
    }

    private void On(Stepped stepped)
    {
        if (stepped.Failure is { } failure && !_compaction!.IsOutdated) Report(_compaction.Log, failure);
        if (stepped.Step is not { } step)
        {
            if (stepped.Failure is null) _failed.Remove(_compaction!.Log);
            End();
            return;
        }
        _parts.Quota.Count(step.Bytes, Now);
        _compacted = step.Compacted;
        if (_compacted is null)
        {
            ContinueWhenAllowed();
            return;
        }
        _state = State.AwaitsReplica;
        _parts.Region.Tell(IdOf(_compacted.Log), new Replica.ReplaceSegments(_compacted), Self);
    }

    private void Report(PartitionLog log, Exception failure)
    {
        // The delay stays short for a full disk, which may soon have room again, and where compaction frees more.
        var delay = _failed.TryGetValue(log, out var last) && !LogStorageException.IsFull(failure) ? last.Delay * 2 : FirstRetryDelay;
        if (delay > MaxRetryDelay) delay = MaxRetryDelay;
        _failed[log] = new(Now + delay, delay);
        Log.CompactionFailed(_parts.Log, failure, log.Partition, delay);
        _parts.Region.Tell(IdOf(log), new Replica.StorageFailed(failure), Self); // The whole disk may have failed.
    }

    private void End(bool isRefused = false)
    {
        var compaction = _compaction!;
        _compaction = null;
        Run(() =>
        {
            try
            {
                compaction.Dispose();
                return new Ended(isRefused, null);
            }
            catch (Exception e)
            {
                return new Ended(isRefused, e); // The next compaction or recovery removes the files.
            }
        });
    }

    private static ReplicaId IdOf(PartitionLog log) => new(log.TopicId, log.Partition.Partition);

    /// <summary>Runs work that may wait for the disk, and sends its result to this actor.</summary>
    private void Run(Func<object> work)
    {
        _state = State.Works;
        var self = Self;
        _disk.Schedule(() => self.Tell(work(), ActorRefs.NoSender));
    }
}

/// <summary>The dependencies of a <see cref="LogCleaner"/>.</summary>
/// <param name="Directory">The data directory's path.</param>
/// <param name="Logs">Returns the directory's open logs, or none if the directory has failed.</param>
/// <param name="Quota">Limits the bytes per second that all cleaners of the broker read and write.</param>
internal sealed record CleanerParts(
    string Directory, Func<IEnumerable<PartitionLog>> Logs, DiskQueues Disks, IReplicaRegion Region, RateQuota Quota, TimeProvider Time,
    ILogger Log)
{
    public ClusterClock Clock { get; init; } = ClusterClock.Standalone;
}
