namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>The system's clock, which a test can put forward. Timers do not see that.</summary>
internal sealed class JumpingTime : TimeProvider
{
    private long _aheadTicks;
    private int _reads;
    private readonly List<JumpingTimer> _timers = [];

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <summary>How often the clock was read.</summary>
    public int Reads => Volatile.Read(ref _reads);

    public void Jump(TimeSpan ahead) => Interlocked.Add(ref _aheadTicks, ahead.Ticks);

    /// <summary>Jumps, and lets the timers that fire only once fire earlier by the same time.</summary>
    public void JumpWithTimers(TimeSpan ahead)
    {
        Jump(ahead);
        lock (_timers)
            foreach (var timer in _timers) timer.Advance(ahead);
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new JumpingTimer(System.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan), _timers);
        lock (_timers) _timers.Add(timer);
        timer.Change(dueTime, period);
        return timer;
    }

    public override long GetTimestamp()
    {
        Interlocked.Increment(ref _reads);
        return System.GetElapsedTime(0).Ticks + Volatile.Read(ref _aheadTicks);
    }

    private sealed class JumpingTimer(ITimer real, List<JumpingTimer> all) : ITimer
    {
        /// <summary>The real time at which the timer fires. It is null if the timer is off or periodic.</summary>
        private TimeSpan? _dueAt;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (all)
            {
                _dueAt = dueTime >= TimeSpan.Zero && period <= TimeSpan.Zero ? System.GetElapsedTime(0) + dueTime : null;
                return real.Change(dueTime, period);
            }
        }

        public void Advance(TimeSpan ahead)
        {
            if (_dueAt - System.GetElapsedTime(0) is { Ticks: > 0 } left)
                Change(left > ahead ? left - ahead : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        }

        public void Dispose()
        {
            lock (all) all.Remove(this);
            real.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            lock (all) all.Remove(this);
            return real.DisposeAsync();
        }
    }
}
