using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Event;

namespace ActorBroker.Threads;

/// <summary>
/// A scheduler for Akka with the timers of a <see cref="TimeProvider"/>. Akka's own scheduler wakes up every 10 ms, which costs an idle
/// broker more processor time than all its timers.
/// </summary>
/// <remarks>Thread-safe. Like Akka's, it repeats with a fixed delay: the next interval starts when the action has returned. Short
/// intervals that are a multiple of 100 ms use <see cref="SharedTicks"/> instead, which are less exact.</remarks>
internal sealed class TimeProviderScheduler : SchedulerBase, IDisposable
{
    /// <summary>The longest delay of .NET's timers.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    [ThreadStatic]
    private static TimeProvider? t_time;

    private readonly TimeProvider _time = t_time ?? TimeProvider.System;
    private readonly ConcurrentDictionary<Entry, bool> _entries = new();
    private readonly SharedTicks _ticks;
    private readonly long _start;
    private volatile bool _isStopped;

    /// <summary>Akka calls this constructor; see <c>akka.scheduler.implementation</c>.</summary>
    public TimeProviderScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        _start = _time.GetTimestamp();
        _ticks = new SharedTicks(_time);
    }

    public override TimeSpan MonotonicClock => _time.GetElapsedTime(_start);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => _time.GetUtcNow();

    /// <summary>Creates an actor system whose scheduler uses <paramref name="time"/>. It is passed by a thread static, because Akka creates
    /// the scheduler on the calling thread and passes only the configuration.</summary>
    public static ActorSystem CreateSystem(TimeProvider time, Func<ActorSystem> create)
    {
        t_time = time;
        try
        {
            return create();
        }
        finally
        {
            t_time = null;
        }
    }

    /// <summary>Returns the argument for a timer of .NET. Such a timer drops the fraction of a millisecond, and must not fire early: its
    /// receiver would find nothing due.</summary>
    public static TimeSpan DueTime(TimeSpan delay) =>
        delay < Longest ? TimeSpan.FromMilliseconds(Math.Max(Math.Ceiling(delay.TotalMilliseconds), 0)) : Longest;

    /// <summary>Stops all timers, at the end of the actor system.</summary>
    public void Dispose()
    {
        _isStopped = true;
        foreach (var (entry, _) in _entries) entry.Drop();
        _ticks.Dispose();
    }

    protected override void InternalScheduleTellOnce(
        TimeSpan delay, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(() => receiver.Tell(message, sender), delay, null, cancelable);

    protected override void InternalScheduleTellRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, ICanTell receiver, object message, IActorRef sender, ICancelable? cancelable) =>
        Add(() => receiver.Tell(message, sender), initialDelay, interval, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, Action action, ICancelable? cancelable) =>
        Add(action, delay, null, cancelable);

    protected override void InternalScheduleOnce(TimeSpan delay, IRunnable action, ICancelable? cancelable) =>
        Add(action.Run, delay, null, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, Action action, ICancelable? cancelable) =>
        Add(action, initialDelay, interval, cancelable);

    protected override void InternalScheduleRepeatedly(
        TimeSpan initialDelay, TimeSpan interval, IRunnable action, ICancelable? cancelable) =>
        Add(action.Run, initialDelay, interval, cancelable);

    private void Add(Action action, TimeSpan delay, TimeSpan? interval, ICancelable? cancelable)
    {
        if (_isStopped) throw new SchedulerException("The actor system's scheduler has stopped.");
        if (cancelable is { IsCancellationRequested: true }) return;
        var entry = new Entry(this, action, interval);
        _entries.TryAdd(entry, true);
        entry.Start(delay, cancelable);
        if (_isStopped) entry.Drop(); // Dispose may have missed this entry.
    }

    /// <summary>One timer, until it has fired for the last time or was cancelled.</summary>
    private sealed class Entry(TimeProviderScheduler scheduler, Action action, TimeSpan? interval)
    {
        private readonly Lock _gate = new();
        private ITimer? _timer;
        private CancellationTokenRegistration _cancellation;
        private bool _isDropped;

        public void Start(TimeSpan delay, ICancelable? cancelable)
        {
            // Otherwise the timer would keep the AsyncLocal values of the caller's request.
            var isFlowing = !ExecutionContext.IsFlowSuppressed();
            if (isFlowing) ExecutionContext.SuppressFlow();
            try
            {
                lock (_gate)
                {
                    _timer = scheduler._time.CreateTimer(
                        static entry => ((Entry)entry!).Fire(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                    if (cancelable is not null)
                        _cancellation = cancelable.Token.UnsafeRegister(static entry => ((Entry)entry!).Drop(), this);
                    if (!_isDropped) _timer.Change(DueTime(delay), Timeout.InfiniteTimeSpan);
                }
            }
            finally
            {
                if (isFlowing) ExecutionContext.RestoreFlow();
            }
        }

        /// <returns>False if the timer was dropped before.</returns>
        public bool Drop()
        {
            lock (_gate)
            {
                if (_isDropped) return false;
                _isDropped = true;
                _timer?.Dispose();
                _cancellation.Unregister();
            }
            scheduler._entries.TryRemove(this, out _);
            return true;
        }

        private void Fire() => Fire(scheduler._ticks.Next);

        /// <param name="tick">The shared tick from which the next interval counts.</param>
        private void Fire(TimeSpan tick)
        {
            // .NET may have queued this call before the timer was cancelled.
            if (interval is null ? !Drop() : _isDropped) return;
            try
            {
                action();
            }
            catch (Exception e) // An exception on a timer's thread would end the process.
            {
                scheduler.Log.Error(e, "Scheduled work failed.");
            }
            if (interval is not { } again) return;
            if (SharedTicks.Fits(again)) scheduler._ticks.Add(tick + again, Fire);
            else
                lock (_gate)
                    if (!_isDropped) _timer!.Change(DueTime(again), Timeout.InfiniteTimeSpan);
        }
    }
}
