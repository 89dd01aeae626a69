using ActorBroker.Core.Replicas;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Logs;

/// <summary>The dependencies of a <see cref="LogMover"/>.</summary>
/// <param name="Quota">The limit of <c>replica.alter.log.dirs.io.max.bytes.per.second</c>.</param>
internal sealed record MoverParts(
    DataDirectories Directories, DiskQueues Disks, IReplicaRegion Region, RateQuota Quota, TimeProvider Time, ILogger Log);

/// <summary>
/// Moves logs between the data directories, one at a time. It copies a log on <c>log-dispatcher</c>, a few megabytes at a time, while the
/// replica serves. The replica only copies the rest, and switches to the copy (<see cref="Replica.SwitchLog"/>).
/// </summary>
internal sealed class LogMover : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly MoverParts _parts;
    private LogMove? _move;
    private State _state;

    private enum State
    {
        Idle,

        /// <summary>Work runs on the disk's queue. A message follows.</summary>
        Works,
        AwaitsQuota,

        /// <summary>The replica switches to the copy, and answers unless it ends.</summary>
        AwaitsReplica,
    }

    private sealed record Tick;

    /// <param name="Bytes">The bytes that were copied, or 0 if the copy is nearly complete.</param>
    private sealed record Copied(long Bytes, Exception? Failure);

    private sealed record Ended(Exception? Failure);

    public static Props Props(MoverParts parts) => Akka.Actor.Props.Create(() => new LogMover(parts));

    public LogMover(MoverParts parts)
    {
        _parts = parts;
        Receive<Tick>(_ =>
        {
            if (_state == State.Idle) Next();
            else if (_state == State.AwaitsQuota) Continue();
            // End waits for a switch that is in progress.
            else if (_state == State.AwaitsReplica && (_move!.Log.IsClosed || _move.Log.IsAbandoned)) End();
        });
        Receive<Copied>(copied =>
        {
            parts.Quota.Count(copied.Bytes, Now);
            if (copied.Failure is { } failure) Fail(_move!.Log.IsClosed ? null : failure);
            else if (copied.Bytes > 0 || !parts.Directories.IsRequested(_move!)) Continue();
            else
            {
                _state = State.AwaitsReplica;
                parts.Region.Tell(new ReplicaId(_move!.Log.TopicId, _move.Log.Partition.Partition), new Replica.SwitchLog(_move), Self);
            }
        });
        Receive<Replica.LogSwitched>(switched =>
        {
            if (switched.Move is LogMove move && switched.Failure is { } failure) GiveUp(move, failure);
            if (switched.Move != _move || _state != State.AwaitsReplica) return;
            // After a refusal the move continues at the next tick, because the replica would probably refuse an immediate retry.
            if (switched is { IsDone: false, Failure: null }) _state = State.AwaitsQuota;
            else End();
        });
        Receive<Ended>(ended =>
        {
            if (ended.Failure is { } failure) Log.CopyNotRemoved(parts.Log, failure, _move!.Log.Partition, _move.Target.Path);
            Next();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _parts.Time.MonotonicNow();

    protected override void PreStart() => Timers.StartPeriodicTimer(new Tick(), new Tick(), Interval);

    private void Next()
    {
        _move = _parts.Directories.NextMove();
        _state = State.Idle;
        if (_move is null) return;
        Log.Moves(_parts.Log, _move.Log.Partition, _move.Log.SizeBytes, _move.Target.Path);
        Continue();
    }

    private void Continue()
    {
        var move = _move!;
        if (!_parts.Directories.IsRequested(move) || move.Log.IsClosed || move.Log.IsAbandoned) End();
        else if (move.Log.IsOffline) Fail(new IOException("The replica is offline."));
        else if (_parts.Quota.WaitAt(Now) > TimeSpan.Zero) _state = State.AwaitsQuota;
        else Run(() => new Copied(move.Continue(), null), failure => new Copied(0, failure));
    }

    /// <param name="failure">The failure, or null if the log was closed meanwhile. If its replica opens the log again, the move starts
    /// again.</param>
    private void Fail(Exception? failure)
    {
        if (failure is not null) GiveUp(_move!, failure);
        End();
    }

    private void GiveUp(LogMove move, Exception failure)
    {
        Log.MoveFailed(_parts.Log, failure, move.Log.Partition, move.Target.Path);
        _parts.Directories.GiveUp(move);
    }

    private void End()
    {
        var move = _move!;
        Run(
            () =>
            {
                move.End();
                return new Ended(null);
            },
            failure => new Ended(failure));
    }

    /// <summary>Runs work that may wait for the disks, and sends its result to this actor.</summary>
    private void Run(Func<object> work, Func<Exception, object> failed)
    {
        _state = State.Works;
        var self = Self;
        _parts.Disks.Of(_move!.Target.Path).Schedule(() =>
        {
            try
            {
                self.Tell(work(), ActorRefs.NoSender);
            }
            catch (Exception e) // The actor logs any exception, and moves the other logs.
            {
                self.Tell(failed(e), ActorRefs.NoSender);
            }
        });
    }
}
