namespace ActorBroker.TestKit;

/// <summary>The clock of a <see cref="TestBroker"/>. It runs in real time, and a test can also move it forward.</summary>
/// <remarks>
/// The clock is not frozen because the broker retries some operations after a few milliseconds and would otherwise stall.
/// </remarks>
public sealed class TestClock : TimeProvider
{
    private readonly HashSet<AdvancingTimer> _timers = [];
    private long _aheadTicks;

    internal TestClock()
    {
    }

    /// <summary>Timestamps are <see cref="TimeSpan"/> ticks, so they can advance by centuries.</summary>
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override DateTimeOffset GetUtcNow() => System.GetUtcNow().AddTicks(Volatile.Read(ref _aheadTicks));

    public override long GetTimestamp() => System.GetElapsedTime(0).Ticks + Volatile.Read(ref _aheadTicks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new AdvancingTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    /// <summary>
    /// Advances the clock. Delayed records become due, share group locks and transactions time out, and retention runs. These effects are
    /// asynchronous, so use a probe to wait for them. Clients continue to use the system clock.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The clock would move backward or past the year 9999.</exception>
    public void Advance(TimeSpan by)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(by, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(by, DateTimeOffset.MaxValue - GetUtcNow());
        lock (_timers)
        {
            Interlocked.Add(ref _aheadTicks, by.Ticks);
            foreach (var timer in _timers) timer.Start();
        }
    }

    /// <summary>A timer of the machine, which each advance starts again with the rest of its time. A periodic timer fires once for all
    /// periods that an advance skips.</summary>
    private sealed class AdvancingTimer : ITimer
    {
        /// <summary>The timer whose callback runs on this thread, and how far its clock was ahead when it fired.</summary>
        [ThreadStatic]
        private static (AdvancingTimer? Timer, long AheadTicks) t_firing;

        private readonly TestClock _clock;
        private readonly ITimer _timer;
        private long _dueTicks;
        private TimeSpan _period;
        private bool _isDisposed;

        public AdvancingTimer(TestClock clock, TimerCallback callback, object? state)
        {
            _clock = clock;
            _timer = System.CreateTimer(_ => Fire(callback, state), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_clock._timers)
            {
                if (_isDisposed) return false;
                // Akka's periodic timers start again at the end of their callback. An advance during the callback counts for the next tick.
                var missed = t_firing.Timer == this ? _clock._aheadTicks - t_firing.AheadTicks : 0;
                _dueTicks = _clock.GetTimestamp() + dueTime.Ticks - missed;
                _period = period;
                if (dueTime == Timeout.InfiniteTimeSpan) _clock._timers.Remove(this);
                else
                {
                    _clock._timers.Add(this);
                    Start();
                }
                return true;
            }
        }

        public void Start()
        {
            var restMs = Math.Ceiling(TimeSpan.FromTicks(_dueTicks - _clock.GetTimestamp()).TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(Math.Clamp(restMs, 0, int.MaxValue)), Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (_clock._timers)
            {
                _isDisposed = true;
                _clock._timers.Remove(this);
                _timer.Dispose();
            }
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }

        private void Fire(TimerCallback callback, object? state)
        {
            lock (_clock._timers)
            {
                if (!_clock._timers.Contains(this)) return;
                if (_clock.GetTimestamp() < _dueTicks)
                {
                    Start();
                    return;
                }
                Change(_period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan, _period);
                t_firing = (this, _clock._aheadTicks);
            }
            callback(state);
            t_firing = default;
        }
    }
}
