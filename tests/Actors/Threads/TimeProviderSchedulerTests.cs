using System.Collections.Concurrent;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Actors.Threads;

public sealed class TimeProviderSchedulerTests : IDisposable
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Moment = TimeSpan.FromMilliseconds(1);
    private readonly FakeTimeProvider _time = new();
    private readonly ActorSystem _system;
    private readonly IActionScheduler _scheduler;
    private int _runs;

    public TimeProviderSchedulerTests()
    {
        var config = ConfigurationFactory.ParseString(
            $"akka {{ loglevel = OFF, scheduler.implementation = \"{typeof(TimeProviderScheduler).AssemblyQualifiedName}\" }}");
        _system = TimeProviderScheduler.CreateSystem(_time, () => ActorSystem.Create("time", config));
        _scheduler = _system.Scheduler.Advanced;
    }

    public void Dispose() => _system.Dispose();

    [Fact]
    public void A_timer_fires_once_when_it_is_due()
    {
        _scheduler.ScheduleOnce(Second, Run);
        _time.Advance(Second - Moment);
        Assert.Equal(0, _runs);
        _time.Advance(Moment);
        _time.Advance(Second);
        Assert.Equal(1, _runs);
    }

    /// <summary>.NET's timers drop the fraction of a millisecond.</summary>
    [Fact]
    public void A_timer_never_fires_early()
    {
        _scheduler.ScheduleOnce(Moment * 10.4, Run);
        _time.Advance(Moment * 10.4);
        Assert.Equal(0, _runs);
        _time.Advance(Moment * 0.6);
        Assert.Equal(1, _runs);
    }

    [Fact]
    public void A_repeated_timer_continues_after_an_exception()
    {
        _scheduler.ScheduleRepeatedly(TimeSpan.Zero, Second, () =>
        {
            Run();
            throw new InvalidOperationException("on purpose");
        });
        _time.Advance(Moment);
        for (var i = 0; i < 3; i++) _time.Advance(Second);
        Assert.Equal(4, _runs);
    }

    [Fact]
    public void Repeated_timers_share_ticks_and_keep_their_intervals()
    {
        var runs = new List<(int IntervalMs, TimeSpan At)>();
        foreach (var ms in (int[])[200, 400, 500, 1000, 200, 500])
        {
            _time.Advance(Moment * 17);
            _scheduler.ScheduleRepeatedly(TimeSpan.Zero, Moment * ms, () => runs.Add((ms, _system.Scheduler.MonotonicClock)));
        }
        _time.Advance(Second);
        runs.Clear();
        for (var ms = 0; ms < 10_000; ms++) _time.Advance(Moment);
        Assert.InRange(runs.DistinctBy(run => run.At).Count(), 50, 100);
        Assert.InRange(runs.Count, 169, 176);
        var times = runs.Where(run => run.IntervalMs == 400).Select(run => run.At).ToList();
        Assert.All(times.Zip(times.Skip(1), (one, next) => next - one), gap => Assert.Equal(Moment * 400, gap));
    }

    [Fact]
    public void A_repeated_timer_does_not_catch_up_after_a_pause()
    {
        _scheduler.ScheduleRepeatedly(Second, Second, Run);
        _time.Advance(Second);
        _time.Advance(10.5 * Second);
        _time.Advance(Second - Moment);
        Assert.Equal(2, _runs);
    }

    [Fact]
    public void A_cancelled_timer_never_fires()
    {
        using var before = new Cancelable(_scheduler);
        using var later = new Cancelable(_scheduler);
        before.Cancel();
        _scheduler.ScheduleOnce(Second, Run, before);
        _scheduler.ScheduleRepeatedly(Second, Second, Run, later);
        _time.Advance(Second);
        later.Cancel();
        _time.Advance(10 * Second);
        Assert.Equal(1, _runs);
    }

    /// <summary>.NET may have queued a timer's callback on a busy thread pool when the timer is cancelled.</summary>
    [Fact]
    public void A_timer_that_is_due_and_cancelled_before_a_thread_runs_it_does_not_fire()
    {
        var late = new LateTimers();
        using var system = TimeProviderScheduler.CreateSystem(late, () => ActorSystem.Create("late", _system.Settings.Config));
        using var cancelled = new Cancelable(system.Scheduler.Advanced);
        system.Scheduler.Advanced.ScheduleOnce(Second, Run, cancelled);
        cancelled.Cancel();
        late.RunAll();
        Assert.Equal(0, _runs);
    }

    [Fact]
    public async Task The_end_of_the_actor_system_stops_all_timers()
    {
        _scheduler.ScheduleOnce(Second, Run);
        await _system.Terminate();
        _time.Advance(Second);
        Assert.Equal(0, _runs);
        Assert.Throws<SchedulerException>(() => _scheduler.ScheduleOnce(Second, Run));
    }

    [Fact]
    public void The_scheduler_has_the_time_of_the_provider()
    {
        var start = _system.Scheduler.Now;
        _time.Advance(Second);
        Assert.Equal(start + Second, _system.Scheduler.Now);
        Assert.Equal(_time.GetUtcNow(), _system.Scheduler.Now);
    }

    [Fact]
    public async Task A_timer_for_a_deadline_is_not_late_if_the_clock_advances_while_it_starts()
    {
        var time = new AdvancingAtTimer();
        using var system = TimeProviderScheduler.CreateSystem(time, () => ActorSystem.Create("jump", _system.Settings.Config));
        var deadline = time.GetElapsedTime(0) + (10 * Second);
        var rung = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var alarm = system.ActorOf(Props.Create(() => new Alarm(time, rung)));
        await alarm.Ask(deadline, Timeout.InfiniteTimeSpan);
        Assert.False(rung.Task.IsCompleted);
        time.Advance(deadline - time.GetElapsedTime(0));
        await rung.Task.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private void Run() => _runs++;

    private sealed class AdvancingAtTimer : FakeTimeProvider
    {
        public TimeSpan Next { get; set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Advance(Next);
            Next = TimeSpan.Zero;
            return base.CreateTimer(callback, state, dueTime, period);
        }
    }

    private sealed class Alarm : ReceiveActor, IWithTimers
    {
        public Alarm(AdvancingAtTimer time, TaskCompletionSource rung)
        {
            Receive<TimeSpan>(deadline =>
            {
                time.Next = Second;
                Timers.StartUntil("ring", deadline, time);
                Sender.Tell("started");
            });
            Receive<string>(_ => rung.SetResult());
        }

        public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.
    }

    /// <summary>Runs its callbacks when the test calls <see cref="RunAll"/>, even those of disposed timers.</summary>
    private sealed class LateTimers : TimeProvider
    {
        private readonly ConcurrentQueue<Action> _callbacks = new();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            _callbacks.Enqueue(() => callback(state));
            return new FakeTimeProvider().CreateTimer(callback, state, dueTime, period);
        }

        public void RunAll()
        {
            while (_callbacks.TryDequeue(out var callback)) callback();
        }
    }
}
